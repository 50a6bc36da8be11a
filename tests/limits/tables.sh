#!/usr/bin/env bash
# Usage: tests/limits/tables.sh PROGRAM [all|--list]
# Tries the limits of `compare` and of recorded input, just below and just above, with 4 GiB of
# address space. Needs a release build, Python 3, GNU time and 4 GiB in $TMPDIR.
set -euo pipefail
program=$(realpath "${1:?usage: $0 PROGRAM}")
[ "${2:-}" != --list ] || { echo all && exit; }
work=$(mktemp --directory)
trap 'rm -rf "$work"' EXIT
cd "$work"
ulimit -v 4194304
failed=0

# expect NAME CODE TEXT ARGUMENT...: the program exits with CODE and prints TEXT.
expect() {
    local name=$1 code=$2 text=$3 found=0
    command time --quiet --output used --format '%U s, %M KiB' \
        timeout 600 "$program" "${@:4}" >printed 2>&1 || found=$?
    if [ "$found" = "$code" ] && grep --quiet --fixed-strings -- "$text" printed; then
        echo "ok: $name ($(cat used))"
    else
        echo "FAILED: $name: expected exit code $code and \"$text\", but got $found:"
        head --bytes 2000 printed
        failed=1
    fi
}

# text PYTHON...: prints Python expressions.
text() {
    python3 -c "import sys; MIB = 1 << 20
for part in sys.argv[1:]: sys.stdout.write(eval(part))" "$@"
}

held="exactly once: held"
same=(compare file file --claims exactly-once)

text "'id,value\n1,'" "'x' * (32 * MIB - 2)" >file
expect "a line of 32 MiB" 0 "$held" "${same[@]}"
printf x >>file
expect "one byte more" 2 "longer than 32 MiB" "${same[@]}"
expect "a line without end" 2 "longer than 32 MiB" compare file <(yes | tr -d '\n')
text "'id,value\n1,2'" "',' * (32 * MIB - 3)" >file
expect "a line of separators" 0 "$held" "${same[@]}"
text "'{\"id\":1,\"value\":['" "'1,' * (16 * MIB - 11)" "'1]}'" >file
expect "a line with 16 million numbers" 0 "$held" "${same[@]}"
text "'id,value\n1,\"'" "'x\n' * (16 * MIB - 2)" "'\"'" >file
expect "a quoted cell of 32 MiB" 0 "$held" "${same[@]}"
expect "a quote without end" 2 "unclosed quote" compare file <(printf 'id,value\n1,"' && yes)

nested() {
    text "'{\"id\":1,\"value\":'" "'[' * $1 + ']' * $1" "'}'" >file
}
nested 128
expect "128 levels" 0 "$held" "${same[@]}"
nested 129
expect "129 levels" 2 "more than 128 levels" "${same[@]}"
nested 16000000
expect "16 million levels" 2 "more than 128 levels" "${same[@]}"

keys() {
    text "('{\"id\":1' + ''.join(f',\"k{n}\":1' for n in range(1, $1)) + '}\n') * 20" >file
}
keys 250000
expect "250,000 keys" 0 "$held" "${same[@]}" --ignore '*'
expect "250,000 keys that are not ignored" 3 "inconclusive" "${same[@]}"
keys 250001
expect "250,001 keys" 2 "more than 250000 columns or keys" "${same[@]}"
columns() {
    text "'id' + ''.join(f',k{n}' for n in range(1, $1))" "('\n1' + ',1' * ($1 - 1)) * 20" >file
}
columns 250000
expect "250,000 columns" 0 "$held" "${same[@]}" --ignore '*'
expect "250,000 columns that are not ignored" 3 "inconclusive" "${same[@]}"
columns 250001
expect "250,001 columns" 2 "more than 250000 columns or keys" "${same[@]}"

deep=folder$(text "'/a' * 15")
mkdir --parents "$deep"
printf 'id,value\n1,1\n' >"$deep/part"
expect "16 levels of folders" 0 "$held" compare folder folder --claims exactly-once
mkdir "$deep/a"
expect "17 levels" 2 "more than 16 folders deep" compare folder folder

# rows COUNT FIRST SUFFIX: ids of nine digits.
rows() {
    echo "id,value,time"
    seq "$2" $(($2 + $1 - 1)) | sed "s/\$/,$3/"
}
# A pair of equal rows is charged 68 bytes and its text, a pair of different ones 100 and both texts.
memory="needs more than 3072 MiB"
rows 40700000 100000000 1,0 >file
expect "40.7 million short rows" 0 "$held" "${same[@]}"
rows 100000 200000000 1,0 >>file
expect "40.8 million" 2 "$memory" "${same[@]}"
rows 26300000 100000000 1,0 >file
expect "26.3 million wrong rows" 1 "26,300,000 outputs are wrong" \
    compare file <(rows 26300000 100000000 2,0) --claims exactly-once
long=$(text "'x' * 10000")
expect "3,060 MiB of long values" 0 "$held" \
    compare <(rows 319000 100000000 "$long,0") <(rows 319000 100000000 "$long,0") --claims exactly-once
expect "long values without end" 2 "$memory" compare <(rows 900000 100000000 "$long,0") file
expect "duplicates without end" 2 "$memory" compare <(rows 1 1 1,0) <(echo id,value && yes 1,1)

cat >scenario.toml <<'END'
strategies = ["amnesia"]
pipeline.name = "keyed-count"
input = { recorded = "file", key = "id", value = "value", rate_per_s = 100000 }
[[fault]]
machine-loss = { node = "count" }
at = "1s"
END
# With an unknown case, the command ends behind the reading. simulation.sh runs this many rows.
reading=(run scenario.toml --case none)
rows 5000000 100000000 1,0 >file
expect "5 million recorded rows" 2 "none" "${reading[@]}"
echo 1,1,0 >>file
expect "one row more" 2 "more than 5000000 rows" "${reading[@]}"
text "'id,value\n'" "''.join(f'{n:01024},1\n' for n in range(1 << 18))" >file
expect "256 MiB of distinct keys" 2 "none" "${reading[@]}"
echo x,1 >>file
expect "one byte more" 2 "more than 256 MiB" "${reading[@]}"
exit "$failed"
