#!/usr/bin/env bash
# Runs `aftermath check` with the inputs of action.yml, appends the result to the job summary, and
# exits with the code of the check. Works with the bash 3.2 of macOS.
set -euo pipefail

out=${INPUT_OUT:-aftermath-out}
log=$(mktemp)
trap 'rm -f "$log"' EXIT

# Ends the step with an exit code.
finish() {
    printf 'exit-code=%s\n' "$1" >>"$GITHUB_OUTPUT"
    exit "$1"
}

# Ends the step when there is no report, and posts the end of the log in its place.
fail() {
    local code=$1 headline=$2
    {
        printf '## aftermath: %s (exit code %s)\n\n' "$headline" "$code"
        tail -n 100 "$log" | sed 's/^/    /'
    } >>"$GITHUB_STEP_SUMMARY"
    finish "$code"
}

# GitHub does not enforce `required` for the inputs of an action.
if [[ ${INPUT_SCENARIOS:-} != *[![:space:]]* || -z ${INPUT_BASELINE:-} ]]; then
    echo 'error: the inputs "scenarios" and "baseline" are required' | tee "$log" >&2
    fail 2 "the check did not run"
fi

arguments=(check "--baseline=$INPUT_BASELINE" "--out=$out")
set -f
for word in ${INPUT_ARGUMENTS:-}; do
    arguments+=("$word")
done
set +f

arguments+=(--)
while read -r line; do
    if [ -e "$line" ]; then
        arguments+=("$line")
    else
        # Expands the pattern without splitting it. Without a match it stays, and the check fails.
        IFS=
        for file in $line; do
            arguments+=("$file")
        done
        unset IFS
    fi
done <<<"$INPUT_SCENARIOS"

program=${INPUT_PROGRAM:-}
if [ -z "$program" ]; then
    checkout=$(cd "$(dirname "$0")/../../.." && pwd)
    root=$RUNNER_TEMP/aftermath
    # In the action's checkout, a toolchain file of the calling repository does not apply.
    (cd "$checkout" && cargo install --locked --path . \
        --root "$root" --target-dir "$root/target") 2>&1 | tee "$log" ||
        fail $? "the installation failed"
    program=$root/bin/aftermath
fi

code=0
"$program" "${arguments[@]}" 2>&1 | tee "$log" || code=$?

# With any other code, a summary in the folder is from an earlier run.
if [ "$code" -le 1 ] && [ -f "$out/summary.md" ]; then
    cat -- "$out/summary.md" >>"$GITHUB_STEP_SUMMARY"
    finish "$code"
fi
fail "$code" "the check wrote no report"
