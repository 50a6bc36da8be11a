#!/usr/bin/env bash
# Runs `aftermath check`, `sweep` or `report` with the inputs of action.yml, appends the result to
# the job summary, and exits with the code of the command. Works with the bash 3.2 of macOS.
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

# Ends the step because its inputs do not fit together.
refuse() {
    echo "error: $1" | tee "$log" >&2
    fail 2 "the check did not run"
}

of_check=${INPUT_SCENARIOS:-}${INPUT_FAIL_ON:-}${INPUT_TOLERANCES:-}
if [[ ${INPUT_SWEEP:-} == *[![:space:]]* ]]; then
    if [[ $of_check${INPUT_RECORDS:-} == *[![:space:]]* ]]; then
        refuse 'the input "sweep" excludes "scenarios", "fail-on", "tolerances" and "records"'
    fi
    arguments=(sweep "--out=$out")
    if [[ ${INPUT_BASELINE:-} == *[![:space:]]* ]]; then
        arguments+=("--baseline=$INPUT_BASELINE")
    fi
    files=$INPUT_SWEEP
elif [[ ${INPUT_RECORDS:-} == *[![:space:]]* ]]; then
    if [[ $of_check${INPUT_BASELINE:-} == *[![:space:]]* ]]; then
        refuse 'the input "records" excludes "scenarios", "baseline", "fail-on" and "tolerances"'
    fi
    arguments=(report --strict "--out=$out")
    files=$INPUT_RECORDS
else
    if [[ ${INPUT_SCENARIOS:-} != *[![:space:]]* || -z ${INPUT_BASELINE:-} ]]; then
        refuse 'the inputs "scenarios" and "baseline" are required, or else "sweep" or "records"'
    fi
    arguments=(check "--baseline=$INPUT_BASELINE" "--out=$out")
    files=$INPUT_SCENARIOS
fi

if [ -n "${INPUT_FAIL_ON:-}" ]; then
    arguments+=("--fail-on=$INPUT_FAIL_ON")
fi
set -f
for word in ${INPUT_TOLERANCES:-}; do
    arguments+=("--tolerance=$word")
done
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
done <<<"$files"

program=${INPUT_PROGRAM:-}
if [ -z "$program" ]; then
    checkout=$(cd "$(dirname "$0")/../../.." && pwd)
    root=$RUNNER_TEMP/aftermath
    # In the action's checkout, a toolchain file of the calling repository does not apply.
    (cd "$checkout" && cargo install --locked --path . --features https \
        --root "$root" --target-dir "$root/target") 2>&1 | tee "$log" ||
        fail $? "the installation failed"
    program=$root/bin/aftermath
fi

code=0
"$program" "${arguments[@]}" 2>&1 | tee "$log" || code=$?

# With any other code, a summary in the folder is from an earlier run.
if [[ $code == [013] && -f $out/summary.md ]]; then
    cat -- "$out/summary.md" >>"$GITHUB_STEP_SUMMARY"
    finish "$code"
fi
fail "$code" "the check wrote no report"
