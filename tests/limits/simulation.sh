#!/usr/bin/env bash
# Usage: tests/limits/simulation.sh PROGRAM [PART...|--list]
# Tries the limits of a simulated run just below and just above, with 4 GiB of address space, and
# prints the peak memory and CPU time of each command. Needs a release build and GNU time.
set -euo pipefail
program=$(realpath "${1:?usage: $0 PROGRAM [PART...]}")
all=(replays outputs edges bursts numbering messages state logs length rows jobs observers)
[ "${2:-}" != --list ] || { printf '%s\n' "${all[@]}" && exit; }
parts=("${@:2}")
[ ${#parts[@]} -gt 0 ] || parts=("${all[@]}")
for part in "${parts[@]}"; do
    [[ " ${all[*]} " = *" $part "* ]] || { echo "error: the parts are ${all[*]}" >&2 && exit 2; }
done
work=$(mktemp --directory)
trap 'rm -rf "$work"' EXIT
cd "$work"
ulimit -v 4194304
failed=0
peak_kb=0

# expect NAME CODE TEXT [COMMAND [OPTION...]]: the program exits with CODE and prints TEXT for the
# scenario s.toml.
expect() {
    local name=$1 code=$2 text=$3 command=${4:-run} found=0 user system
    local out=(--out out)
    [ "$command" != replay ] || out=()
    rm -rf out
    env time --quiet --output used --format '%M %U %S' \
        timeout 900 "$program" "$command" s.toml "${out[@]}" "${@:5}" >printed 2>&1 || found=$?
    read -r peak_kb user system <used
    local used="$((peak_kb / 1024)) MB, $user s user, $system s system"
    if [ "$found" = "$code" ] && tr -s ' \n' ' ' <printed | grep --fixed-strings -- "$text" >/dev/null
    then
        echo "ok: $name ($used)"
    else
        echo "FAILED: $name ($used): expected exit code $code and \"$text\", but got $found:"
        tail --bytes 2000 printed
        failed=1
    fi
}

# scenario STRATEGY LINE...: writes s.toml.
scenario() {
    printf '%s\n' "strategies = [\"$1\"]" "${@:2}" >s.toml
}

# generated TUPLES KEYS RATE
generated() {
    echo "input = { generated = { tuples = $1, keys = $2 }, rate_per_s = $3 }"
}

# loss NODE AT
loss() {
    printf '%s\n' '[[fault]]' "machine-loss = { node = \"$1\" }" "at = \"$2\""
}

# slow_link FROM TO: makes all later outputs late.
slow_link() {
    printf '%s\n' '[[fault]]' "slow-link = { from = \"$1\", to = \"$2\", by = \"5ms\" }" 'at = "1s"'
}

COUNT='pipeline = { name = "keyed-count", protect = ["count"] }'
ONCE="Exactly once."

part_replays() {
    lost_heartbeats() {
        scenario upstream-backup "$COUNT" "$(generated "$1" 100 100)" '[[fault]]' 'at = "1s"' \
            'heartbeat-loss = { between = ["count", "count"], probability = "100%" }'
    }
    lost_heartbeats 17500
    expect "lasting heartbeat loss, 17,500 tuples" 0 "$ONCE"
    lost_heartbeats 19000
    expect "19,000 tuples" 3 "tuples were replayed"
    lost_heartbeats 32000
    expect "32,000 tuples" 3 "tuples were replayed"
    [ "$peak_kb" -lt 1048576 ] || { echo "FAILED: that is more than 1 GiB" && failed=1; }
}

# A join on one key has a quarter of the square of its inputs as outputs.
part_outputs() {
    one_key() {
        scenario active-standby "$(generated "$1" 1 100)" \
            'pipeline = { name = "join", options = { window = "1000s" }, protect = ["join"] }' \
            "$(loss join 10s)"
    }
    one_key 7200
    expect "a join with 13 million outputs" 0 "$ONCE"
    slow_link format sink >>s.toml
    expect "nearly all of them late" 0 "$ONCE"
    one_key 7400
    expect "13.7 million" 3 "results need more than 1024 MB, mostly for outputs"
    one_key 1000000
    sed --in-place 's/rate_per_s = 100 /rate_per_s = 1000000 /; s/"10s"/"500ms"/' s.toml
    expect "a million tuples a second on one key" 3 "give a join more keys"
}

part_edges() {
    filtered() {
        scenario amnesia "$(generated "$1" 1 100)" '[pipeline.operators]' \
            'left = { kind = "source" }' 'right = { kind = "source" }' \
            'join = { kind = "join", from = ["left", "right"], window = "1000s" }' \
            'few = { kind = "filter", from = "join", below = 2000 }' \
            'out = { kind = "sink", from = "few" }'
    }
    filtered 7950
    expect "15.8 million tuples on one edge" 0 "1 run"
    filtered 8050
    expect "16.2 million" 3 "sent more than 16000000 tuples down one edge"
}

part_bursts() {
    window() {
        scenario amnesia "$(generated "$1" 1000000000 1000000)" '[pipeline.operators]' \
            'in = { kind = "source" }' \
            'first = { kind = "tumbling-window", from = "in", window = "10s" }' \
            'out = { kind = "sink", from = "first" }'
    }
    window 1990000
    expect "a window with 1.99 million keys" 0 "1 run"
    window 2010000
    expect "2.01 million" 3 "more than 2000000 outputs at once"
}

# The only output of the first join meets all tuples of the third source.
part_numbering() {
    two_joins() {
        awk -v n="$1" 'BEGIN { print "k,v"; while (n--) print "x,100\nx,100\nx,1"; print "x,1\nx,1" }' \
            >rows.csv
        scenario amnesia 'input = { recorded = "rows.csv", key = "k", value = "v", rate_per_s = 100000 }' \
            '[pipeline.operators]' 'a = { kind = "source" }' 'b = { kind = "source" }' \
            'c = { kind = "source" }' 'left = { kind = "filter", from = "a", below = 50 }' \
            'right = { kind = "filter", from = "b", below = 50 }' \
            'first = { kind = "join", from = ["left", "right"], window = "100s" }' \
            'second = { kind = "join", from = ["first", "c"], window = "100s" }' \
            'out = { kind = "sink", from = "second" }'
    }
    two_joins 65536
    expect "65,536 outputs of one input behind a join" 0 "1 run"
    two_joins 65537
    expect "one more" 3 "exceed the 65536"
}

part_messages() {
    # The spare asks for the whole stream so far.
    replayed() {
        scenario upstream-backup "$COUNT" "$(generated 5000000 1000 10000)" "$(loss count "$1")"
    }
    replayed 280s
    expect "a replay of 2.8 million tuples" 0 "$ONCE"
    replayed 320s
    expect "of 3.2 million" 3 "it needs more than 2048 MB"
    scenario active-standby "$COUNT" "$(generated 1000000 1000 10000)" '[[fault]]' 'at = "1ms"' \
        'redelivery = { between = ["source", "count"], probability = "100%", within = "500s" }' \
        'for = "100s"' '[[fault]]' 'pause = { node = "format" }' 'at = "1ms"' 'for = "600s"'
    expect "redeliveries and a long pause" 0 "1 run"
}

part_state() {
    sliding() {
        scenario active-standby "$(generated "$1" 1000 100000)" \
            'pipeline = { name = "window", options = { span = "100s" }, protect = ["window"] }' \
            "$(loss window 1s)"
    }
    sliding 5000000
    expect "a window of 5 million tuples on two replicas" 0 "$ONCE"
    checkpoints() {
        scenario uncoordinated "$COUNT" "$(generated "$1" 1000000000 10000)" \
            'timing = { interval = "10ms" }' "$(loss count 1s)"
    }
    checkpoints 50000
    expect "50,000 keys, saved every 10 ms" 0 "1 run"
}

part_logs() {
    sampled() {
        scenario active-standby "$(generated "$1" 1000 1)" 'timing = { heartbeat = "4ms" }' \
            'pipeline = { name = "keyed-count", protect = ["count"], parallelism = { count = 16 } }' \
            "$(loss count 1s)"
    }
    sampled 1400
    expect "35 machines, sampled every millisecond for 1,400 s" 0 "1 run"
    sampled 1600
    expect "for 1,600 s" 3 "mostly for samples"
}

part_length() {
    long() {
        scenario amnesia "$COUNT" "$(generated "$1" 10 1)" 'timing = { heartbeat = "4ms" }'
    }
    long 3950
    expect "3.95 million samples" 0 "1 run"
    long 4010
    expect "4.01 million" 2 "heartbeat"
}

part_rows() {
    local strategy
    for strategy in active-standby passive-standby upstream-backup checkpoint-rollback; do
        scenario "$strategy" "$COUNT" "$(generated 5000000 1000 10000)" "$(loss count 100s)"
        expect "5 million generated tuples, $strategy" 0 "1 run"
    done
    # Wrong totals have a verdict only if their inputs can be counted.
    scenario amnesia "$COUNT" "$(generated 1800000 1000 10000)" "$(loss count 100s)"
    expect "1.8 million counted inputs" 0 "amnesia 1,003,007 3,017"
    scenario amnesia "$COUNT" "$(generated 5000000 1000 10000)" "$(loss count 100s)"
    expect "5 million generated tuples, amnesia" 3 "their ids need too much memory"
    scenario amnesia "$COUNT" "$(generated 5000001 1000 10000)"
    expect "one more" 2 "must be from 1 to 5000000"
    scenario checkpoint-rollback 'pipeline = { name = "diamond" }' "$(generated 5000000 1000 10000)"
    expect "5 million tuples with two outputs each" 0 "1 run"
    slow_link format sink >>s.toml
    expect "nearly all of them late" 0 "1 run"
    scenario active-standby 'pipeline = { name = "nexmark-q1", protect = ["convert"] }' \
        'input = { nexmark = { events = 5000000 }, rate_per_s = 10000 }' "$(loss convert 100s)"
    expect "5 million NEXMark events" 0 "$ONCE"
    awk 'BEGIN { print "k,v"; for (n = 0; n < 5000000; n++) print "key" n % 100000 "," n % 97 }' \
        >rows.csv
    scenario active-standby "$COUNT" 'sink = { reads = "upsert" }' \
        'input = { recorded = "rows.csv", key = "k", value = "v", rate_per_s = 10000 }' \
        "$(loss count 100s)"
    expect "5 million recorded rows into a table" 0 "1 run"
    echo "key0,1" >>rows.csv
    expect "one more" 2 "5000000"
}

part_jobs() {
    scenario upstream-backup "$COUNT" "$(generated 5000000 1000 10000)" "$(loss count 280s)"
    expect "three of the largest runs at once" 0 "3 runs" run --seeds 0..3 --jobs 3
}

part_observers() {
    scenario upstream-backup "$COUNT" "$(generated 1300000 1000 10000)" "$(loss count 1s)"
    expect "a diagram of 3.9 million messages" 0 "held" replay --diagram run.svg
    sed --in-place 's/1300000/1400000/' s.toml
    expect "of 4.2 million" 2 "too many to draw" replay --diagram run.svg
    sed --in-place 's/1400000/5000000/' s.toml
    expect "the trace of 5 million tuples" 0 "at its limit of 1000000 lines" replay --trace
    scenario active-standby "$COUNT" "$(generated 390000 1000 10000)"
    expect "a sweep of 1.96 million events" 0 "runs per second" sweep --limit 2
    scenario active-standby "$COUNT" "$(generated 410000 1000 10000)"
    expect "of 2.06 million" 2 "a sweep supports at most 2000000" sweep --limit 2
}

for part in "${parts[@]}"; do
    case $part in
    replays) part_replays ;;
    outputs) part_outputs ;;
    edges) part_edges ;;
    bursts) part_bursts ;;
    numbering) part_numbering ;;
    messages) part_messages ;;
    state) part_state ;;
    logs) part_logs ;;
    length) part_length ;;
    rows) part_rows ;;
    jobs) part_jobs ;;
    observers) part_observers ;;
    esac
done
exit "$failed"
