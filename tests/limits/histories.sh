#!/usr/bin/env bash
# Usage: tests/limits/histories.sh PROGRAM [histories|protocol|--list]
# Tries the large limits of histories and of the protocols of clients and consumers, just below and
# just above, with 4 GiB of address space. Needs a release build, Python 3, user namespaces and
# 1 GiB in $TMPDIR.
set -euo pipefail
program=$(realpath "${1:?usage: $0 PROGRAM [histories|protocol]}")
part=${2:-all}
[ "$part" != --list ] || { printf '%s\n' histories protocol && exit; }
[[ $part =~ ^(all|histories|protocol)$ ]] || { echo "error: no part is named $part" >&2 && exit 2; }
work=$(mktemp --directory)
trap 'rm -rf "$work"' EXIT
cd "$work"
ulimit -v 4194304
MIB=$((1 << 20))
failed=0

# expect NAME CODE TEXT ARGUMENT...: the program exits with CODE and prints TEXT.
expect() {
    local name=$1 code=$2 text=$3 found=0 start=$SECONDS
    timeout 300 "$program" "${@:4}" >printed 2>&1 || found=$?
    if [ "$found" = "$code" ] && tr -s ' \n' ' ' <printed | grep --fixed-strings -- "$text" >/dev/null
    then
        echo "ok: $name ($((SECONDS - start)) s)"
    else
        echo "FAILED: $name: expected exit code $code and \"$text\", but got $found:"
        head --bytes 2000 printed
        failed=1
    fi
}

# file_of PYTHON: writes the file `history` from the strings of a Python expression.
file_of() {
    python3 -c "import sys; from itertools import chain, repeat; MIB = $MIB
sys.stdout.writelines($1)" >history
}

histories() {
    local check=(history history --model) memory="more than 2048 MiB of memory"
    local set='"0 :invoke :add 1\n0 :ok :add 1\n0 :invoke :read nil\n0 :ok :read [1]\n"'

    file_of "chain([$set], repeat('x' * (MIB - 1) + '\n', 999))"
    truncate --size $((1000 * MIB)) history
    expect "a file of 1,000 MiB" 0 "valid" "${check[@]}" set
    echo >>history
    expect "one byte more" 2 "larger than 1000 MiB" "${check[@]}" set
    expect "the same with --memory" 0 "valid" "${check[@]}" set --memory 1100

    local start='{"process":0,"type":"invoke","f":"add","value":"'
    file_of "['$start', 'x' * (128 * MIB - ${#start} - 4), '\\\\n\"}\n']"
    expect "a JSON line of 128 MiB" 3 "1 operation" "${check[@]}" set
    file_of "['$start', 'x' * (128 * MIB - ${#start} - 3), '\\\\n\"}\n']"
    expect "one byte more" 2 "longer than 128 MiB" "${check[@]}" set
    file_of "['${start%\"}[', '{\"a\":0},' * (15 * MIB), '0]}\n']"
    expect "a JSON line of 15 million objects" 2 "$memory" "${check[@]}" set
    file_of "['${start%\"}{', ','.join(f'\"{n}\":0' for n in range(100_000)), '}}\n']"
    expect "an object with 100,000 keys" 3 "1 operation" "${check[@]}" set

    # These two operations count 1,513 bytes.
    local pair="f'0 :invoke :write [{KEY} {n}]\n0 :ok :write nil\n'
        f'0 :invoke :read [{KEY} nil]\n0 :ok :read [{KEY} {n}]\n'"
    file_of "(${pair//KEY/n} for n in range(1_415_000))"
    expect "2.83 million operations on 1.4 million keys" 0 "valid" "${check[@]}" cas-register
    file_of "(${pair//KEY/n} for n in range(1_425_000))"
    expect "2.85 million" 2 "$memory" "${check[@]}" cas-register
    file_of "chain((f'{n} :invoke :add {n}\n{n} :ok :add {n}\n' for n in range(3_300_000)),
        ['0 :invoke :read nil\n0 :ok :read []\n'])"
    expect "3.3 million processes that lose a value each" 1 "3300000 acknowledged writes were lost" \
        "${check[@]}" set

    # The longest list, of values that were never written, in the largest file.
    local list="chain(['0 :invoke :read nil\n0 :ok :read ['],
        (' '.join(map(str, range(n * 100_000, (n + 1) * 100_000))) + ' ' for n in range(COUNT)),
        [']\n'])"
    file_of "${list/COUNT/671}"
    truncate --size $((1000 * MIB)) history
    expect "67.1 million values in one read" 1 "67100000 values appeared" "${check[@]}" set
    file_of "chain(['0 :invoke :read ['], repeat('0 ' * 100_000, 672), [']\n'])"
    expect "67.2 million" 2 "$memory" "${check[@]}" set

    local kv="['0 :invoke :put ', 'x' * SIZE, '\n0 :ok :put nil\n',
        '0 :invoke :get nil\n0 :ok :get ', 'x' * SIZE]"
    file_of "${kv//SIZE/89_000_000}"
    expect "a kv string of 89 MB" 0 "valid" "${check[@]}" kv
    file_of "${kv//SIZE/90_000_000}"
    expect "90 MB" 3 "more than 1073741824 bytes of memory" "${check[@]}" kv

    # Sixty concurrent appends that never explain the result, beside 2 GB of other operations.
    file_of "chain((f'{n} :{end} :append \"a\"\n' for end in ['invoke', 'ok'] for n in range(60)),
        ['0 :invoke :get nil\n0 :ok :get \"' + 'a' * 61 + '\"\n0 :invoke :put ['], repeat('0 ' * 100_000, 670),
        [']\n0 :fail :put nil\n'])"
    expect "a search that fills its memory beside the largest history" 3 "needs more than 268435456" \
        "${check[@]}" kv --steps 100000000000 --memory 256
}

# client PYTHON: writes a scenario whose client answers request `n` with the value of an expression.
client() {
    cat >client.py <<END
import sys
MIB = $MIB
print('{"protocol":1}', flush=True)
for n, _ in enumerate(sys.stdin):
    print('{"type":"ok","value":', $1, "}", sep="", flush=True)
END
    cat >cluster.toml <<'END'
seeds = "0..1"
[[nodes]]
count = 1
start = "sleep 600"
[client]
run = 'python3 "$HERE/client.py"'
timeout = "60s"
[workload]
kind = "ping"
length = "1s"
rate_per_s = 100
END
}

# consumer BYTES: writes a scenario whose consumer pads its first request to a line of this length.
consumer() {
    cat >consumer.py <<END
import json, os, socket, sqlite3, sys
sink = sqlite3.connect(os.environ["AFTERMATH_SINK"], timeout=60, isolation_level=None)
engine = socket.create_connection(os.environ["AFTERMATH_ENGINE"].split(":")).makefile("rw")
def ask(request, length=0):
    print(json.dumps(request).ljust(length), file=engine, flush=True)
    answer = json.loads(engine.readline())
    return sys.exit(answer["error"]) if "error" in answer else answer
ask("count", $1)
while True:
    for message in ask({"take": 16}):
        sink.execute("insert into outputs (id, value) values (?, ?)", (message["id"], "x"))
        ask({"acknowledge": [message["place"]]})
END
    cat >queue.toml <<'END'
seeds = "0..1"
engine = { name = "embedded", consumer = ["python3", "consumer.py"], guarantee = ["at-least-once"] }
input = { generated = { tuples = 100, keys = 10 }, rate_per_s = 100 }
END
}

protocol() {
    local run=(run cluster.toml --jobs 1)
    client "'0'.ljust(32 * MIB - 22 if n == 0 else 0)"
    expect "an answer of 32 MiB" 0 "0 of 1 run broken" "${run[@]}"
    client "'0'.ljust(32 * MIB - 21)"
    expect "one byte more" 2 "a line of more than 32 MiB" "${run[@]}"
    client "'{\"a\":' * 25 + '0' + '}' * 25"
    expect "an answer with 25 levels" 0 "0 of 1 run broken" "${run[@]}"
    client "'{\"a\":' * 26 + '0' + '}' * 26"
    expect "26 levels" 2 "nested more than 25 deep" "${run[@]}"
    client "'[' + '0,' * 16_700_000 + '0]' if n == 0 else 0"
    expect "answers that take 510 MiB" 0 "0 of 1 run broken" "${run[@]}"
    client "'[' + '0,' * 8_400_000 + '0]' if n < 2 else 0"
    expect "513 MiB" 2 "take more than 512 MiB" "${run[@]}"
    client "'[' + '{\"a\":0},' * 4_000_000 + '0]'"
    expect "an answer of 4 million objects" 2 "take more than 512 MiB" "${run[@]}"

    consumer $((32 * MIB))
    expect "a consumer's request of 32 MiB" 0 "0 of 1 run broken" run queue.toml
    consumer $((32 * MIB + 1))
    expect "one byte more" 1 "the line is longer than 32 MiB" run queue.toml
}

[ "$part" = protocol ] || histories
[ "$part" = histories ] || protocol
exit "$failed"
