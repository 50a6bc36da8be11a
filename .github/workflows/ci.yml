name: ci

on:
  push:
  pull_request:
  workflow_dispatch:
  schedule:
    # Weekly, for the wide checks, and because new security advisories appear without a commit.
    - cron: "17 4 * * 1"

permissions:
  contents: read

concurrency:
  group: ${{ github.workflow }}-${{ github.event_name }}-${{ github.ref }}
  cancel-in-progress: true

env:
  CARGO_TERM_COLOR: always
  # Lints differ between toolchains, so a newer one may need changes in the code.
  RUST: "1.100.1"

jobs:
  all:
    name: all checks
    runs-on: ubuntu-latest
    timeout-minutes: 90
    steps:
      - uses: actions/checkout@v7
      - run: rustup toolchain install "$RUST" --profile minimal --component clippy,rustfmt --no-self-update
      - run: rustup default "$RUST"
      # Clusters run in user namespaces, which Ubuntu restricts through AppArmor.
      - run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      - uses: actions/setup-python@v7
        with: { python-version: "3.15" }
      - uses: actions/setup-node@v7
        with: { node-version: 26 }
      - uses: actions/setup-go@v7
        with: { go-version: "1.27", cache: false }
      # For cargo-deny and actionlint.
      - uses: mamba-org/setup-micromamba@v3
      - run: .ci/run

  # Together, the steps of .ci/wide and .ci/bench take longer than one job may run.
  wide-steps:
    name: the list of wide checks and benchmarks
    if: github.event_name == 'schedule' || github.event_name == 'workflow_dispatch'
    runs-on: ubuntu-latest
    timeout-minutes: 5
    outputs:
      names: ${{ steps.list.outputs.names }}
    steps:
      - uses: actions/checkout@v7
      - id: list
        run: |
          names=$(for script in wide bench; do
            ".ci/$script" --list | sed "s/ .*//; s/^/$script /"
          done | jq --raw-input --null-input -c '[inputs]')
          echo "names=$names" >>"$GITHUB_OUTPUT"

  wide:
    name: ${{ matrix.step }}
    needs: wide-steps
    strategy:
      fail-fast: false
      matrix:
        step: ${{ fromJSON(needs.wide-steps.outputs.names) }}
    runs-on: ubuntu-latest
    timeout-minutes: 360
    steps:
      - uses: actions/checkout@v7
        # One step installs from this clone, which must not be shallow.
        with: { fetch-depth: 0 }
      - run: rustup toolchain install "$RUST" --profile minimal --component clippy --no-self-update
      - run: rustup default "$RUST"
      - run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      # The last version is the default. Some examples name the others in their .python-version.
      - uses: actions/setup-python@v7
        with:
          python-version: |
            3.11
            3.14
            3.15
      - uses: actions/setup-node@v7
        with: { node-version: 26 }
      - uses: actions/setup-go@v7
        with: { go-version: "1.27", cache: false }
      - uses: actions/setup-java@v6
        with: { distribution: temurin, java-version: 25 }
      # The runner's own Maven is older than the poms require, so it fetches the newer one.
      - run: |
          mvn --batch-mode --quiet --strict-checksums \
            org.apache.maven.plugins:maven-dependency-plugin:3.11.0:unpack \
            "-Dartifact=org.apache.maven:apache-maven:$MAVEN:tar.gz:bin" -DoutputDirectory=.
          echo "$PWD/apache-maven-$MAVEN/bin" >>"$GITHUB_PATH"
        working-directory: ${{ runner.temp }}
        env:
          MAVEN: "3.10.3"
      # For the recipes of MySQL, OpenSearch and Kubernetes.
      - uses: mamba-org/setup-micromamba@v3
      # Some steps install packages, and one changes to another user. Ubuntu's sudo-rs keeps only the
      # variables that are named.
      - run: |
          read -r script step <<<"$STEP"
          sudo --preserve-env=CI,CARGO_TERM_COLOR,JAVA_HOME,MAMBA_ROOT_PREFIX \
            env "PATH=$PATH" "HOME=$HOME" ".ci/$script" --here --full "$step"
        env:
          STEP: ${{ matrix.step }}

  action:
    name: the action, on the golden baseline
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
      - run: rustup toolchain install "$RUST" --profile minimal --no-self-update
      - run: rustup default "$RUST"
      - uses: ./.github/actions/check
        with:
          scenarios: scenarios/golden.toml
          baseline: scenarios/baselines/golden.toml

  macos:
    name: services on macOS
    runs-on: macos-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
      - run: rustup toolchain install "$RUST" --profile minimal --no-self-update
      - run: cargo +"$RUST" test --locked -p aftermath-service -p aftermath-service-tests -p aftermath-interpose

  windows:
    name: all but services on Windows
    runs-on: windows-latest
    timeout-minutes: 45
    steps:
      - uses: actions/checkout@v7
      - run: rustup toolchain install "$env:RUST" --profile minimal --no-self-update
      - run: cargo "+$env:RUST" build --release --locked
      - run: cargo "+$env:RUST" test --release --locked -p aftermath-systems -p aftermath-record -p aftermath-terminal -p aftermath-reports
      # The same results as on Linux.
      - run: >
          target/release/aftermath check scenarios/golden.toml
          --baseline scenarios/baselines/golden.toml

  arm:
    name: virtual time on Arm
    runs-on: ubuntu-26.04-arm
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
      - run: rustup toolchain install "$RUST" --profile minimal --no-self-update
      - run: rustup default "$RUST"
      - run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      - run: .ci/release build
      - run: tests/clusters/conformance/run target/release/aftermath
      - run: .ci/release test --include-ignored applications::processes::template
      # The same results as on x86_64.
      - run: >
          target/release/aftermath check scenarios/golden.toml
          --baseline scenarios/baselines/golden.toml

  engines:
    name: installed message queues
    runs-on: ubuntu-latest
    timeout-minutes: 30
    steps:
      - uses: actions/checkout@v7
      - run: rustup toolchain install "$RUST" --profile minimal --no-self-update
      - run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      - run: .ci/install-engines
      - run: cargo "+$RUST" build --release --locked --features engines
      # Exit code 3: a fault hit no message. That proves nothing and breaks nothing.
      - run: >
          target/release/aftermath run scenarios/real/engines.toml --engine redis,postgres,nats
          --seeds 0..2 --jobs 4 || [ $? -eq 3 ]
      - run: >
          target/release/aftermath run scenarios/real/queue.toml --engine rabbitmq
          --strategy at-least-once --seeds 0..2 || [ $? -eq 3 ]

  official-images:
    name: the shop, from official images
    runs-on: ubuntu-latest
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@v7
      - run: rustup toolchain install "$RUST" --profile minimal --no-self-update
      - run: sudo sysctl kernel.apparmor_restrict_unprivileged_userns=0
      - run: cargo "+$RUST" build --release --locked --features https
      - run: docker compose pull --ignore-buildable && docker compose build
        working-directory: scenarios/applications/compose
      - run: python3 -B tests/images/shop.py target/release/aftermath target/shop
      - run: sed -n 's/.*image = "\([^"]*\)".*/\1/p' tests/images/official.toml | xargs -n 1 docker pull
      - run: target/release/aftermath run tests/images/official.toml --seeds 0..1

  advisories:
    name: security advisories
    runs-on: ubuntu-latest
    timeout-minutes: 10
    steps:
      - uses: actions/checkout@v7
      - uses: EmbarkStudios/cargo-deny-action@v2
        with:
          command: check advisories
          arguments: --all-features
