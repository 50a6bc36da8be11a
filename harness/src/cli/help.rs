//! The longer help texts: examples, exit codes, columns.

/// Below `aftermath --help`.
pub const PROGRAM: &str = "\
Examples:
  aftermath init                          write flights.toml and its data here
  aftermath run flights.toml              every strategy, 20 seeds
  aftermath run flights.toml --seeds 7    one seed
  aftermath replay flights.toml --strategy amnesia --seed 7
                                          the timeline of one run
  aftermath check flights.toml --baseline baseline.toml --bless
                                          record a baseline for CI
  aftermath init service --out relay      a tokio service with its `cargo test`
  aftermath init consumer                 a queue consumer, as a real process
  aftermath shrink broken.toml --seed 7   a minimal scenario that still fails
  aftermath compare expected.csv observed.csv
                                          check the outputs of any system
  aftermath history history.edn --model kv
                                          check a history, such as Jepsen's
  aftermath list faults                   the faults that a scenario can inject
  aftermath list keys timing              scenario keys, limits and defaults

Paths under scenarios/ in the examples of each command refer to a checkout of aftermath.

Exit codes:
    0  held: every guarantee and expectation held
    1  broken: at least one did not; for check, also a difference from the baseline
    2  wrong usage, an error in a scenario, or a file or stdout that cannot be written
    3  inconclusive: a case lacks evidence, such as an effective fault or a drained queue
    4  nothing ran
  101  a bug in aftermath: a panic, or two worlds that disagree
  130  interrupted by Ctrl-C or SIGTERM; finished runs are written, except by check

Colours follow NO_COLOR, CLICOLOR and CLICOLOR_FORCE.";

/// The description of `--world`.
pub const WORLD: &str = "\
The simulator for strategies: events is the fast one, turmoil uses simulated sockets, both \
cross-checks every run, and sample uses events and cross-checks every 20th seed on turmoil. \
Default: the scenario's, or events";

/// Below `aftermath init --help`, after the list of templates.
pub const INIT: &str = "\
If one of the files exists, nothing is written.

Examples:
  aftermath init
  aftermath init data --out orders
  aftermath init dataflow
  aftermath init flink --from conf/config.yaml
  aftermath init kafka-streams --from streams.properties
  aftermath init service --out relay --source ../aftermath

Exit codes: 0 written, 2 wrong usage, or a file that exists or cannot be written.";

/// Below `aftermath run --help`.
pub const RUN: &str = "\
Columns of the table:
  outcome           the outputs, compared with the reference run; the worst run decides:
                    = exactly once, + at least once, − at most once, ≠ wrong values, ○ no effect.
                    Two or three cases are shown side by side, under their names
  downtime          the longest time for which an instance or key owed outputs and delivered none;
                    below it the share of outputs affected until recovery, if it is under 95 %
  recovery time     from the fault to the last output that is later than in the reference run
  network overhead  bytes that fault tolerance adds while nothing fails, as a share of the data
  CPU per output    of the engine and the consumer; replaces network overhead for real processes
  mean latency      from input to output while nothing fails; shown if a sink commits
  > x or *          some runs ended before the time was known; means are over the others
Simulated rows are sorted by network overhead: the first is the cheapest, not the best.
Lines with ! below the table name what a result depends on, and why outputs were lost.

Under a [workload], runs are judged by their history instead. Each run of a cluster is written at
once to runs/SCENARIO/CASE/SEED/ in --out, with its history and logs. If the first run of a case
cannot be set up, the case gets no verdict and the exit code is 2.

With --deterministic, a cluster runs in virtual time, and a seed gives the same run on one machine
with the same files. A broken run is made twice, and the result says whether it repeated. A run that
cannot be set up or simulated is inconclusive.

Examples:
  aftermath run scenarios/flights.toml --strategy passive-standby --seeds 0..200
  aftermath run scenarios/flights.toml --guarantee at-least-once
                                              amnesia fails; exit code 1
  aftermath run scenarios/split-brain.toml    with and without fencing
  aftermath run scenarios/planted/*.toml --out planted
                                              finds planted bugs; exit code 1
  aftermath run scenarios/flights.toml --format json | jq .counts
  aftermath run scenarios/real/engines.toml --engine redis,nats
  aftermath run scenarios/clusters/embedded.toml --case asynchronous --seeds 0

Ctrl-C finishes the runs in progress and writes their records and report. A second Ctrl-C exits
at once.

Exit codes: 0 held, 1 broken, 2 wrong usage, invalid scenario or write error, 3 inconclusive,
4 nothing ran, 101 a bug in aftermath, 130 interrupted.";

/// Below `aftermath check --help`.
pub const CHECK: &str = "\
The baseline stores the settings of each case, and the verdict and every number
of each run. A simulated run depends only on its scenario and seed, so an
unchanged program prints nothing. check rejects real processes, except for a
cluster with --deterministic. Its runs also depend on the machine and the
installed files, so use budgets or tolerances on other machines. A changed hash
alone never fails.

--fail-on change fails on any difference. --fail-on regression passes
improvements; it fails if a run is worse or cannot be compared, and if a case is
new or gone. --fail-on budget checks only budgets, and needs no measurements.
A broken case and an exceeded budget always fail, also with --bless.

A tolerance is a share of the baseline's value (5%), or an amount: a time
(20ms), a size (1MB), a count (3), or percentage points (2pp). Without a name it
applies to all quantities of its unit, except counts of faults and of expected,
lost, duplicated or wrong outputs. None excuses a weaker guarantee, the first
lost output, or an unknown time.

Budgets go at the top of the file, which --bless does not change:
  [budget]
  \"* / passive-standby\" = [\"downtime.p99 <= 1s\", \"lost <= 0\"]
A limit applies to each run, or to the sum, mean, min, max, p50, p90, p95 or p99
over the runs. Operators are <=, <, >=, > and =.

Examples:
  aftermath check s.toml --baseline b.toml --bless
  aftermath check s.toml --baseline b.toml --out out
  aftermath check s.toml --baseline b.toml --fail-on regression --tolerance 5%
  aftermath check s.toml --baseline budgets.toml --fail-on budget

Exit codes: 0 passed or blessed; 1 failed; 2 wrong usage, invalid scenario,
unusable baseline or write error; 3 a case is inconclusive, with --guarantee,
--fail-on budget or a cluster; 4 nothing ran; 101 a bug in aftermath;
130 interrupted, with nothing written.";

/// Below `aftermath campaign --help`.
pub const CAMPAIGN: &str = "\
Finished runs are written to disk at once and are not kept in memory. After a kill, a time limit
or Ctrl-C, the same command resumes in the same folder; simulations then produce the same bytes. A
folder is rejected if it belongs to another campaign or another build, if a program that the
scenario names has changed, or if another process is using it.

Files in the folder:
  records.jsonl    the plan, and one line per finished run; next to it, everything that `run`
                   writes: cases.jsonl, report.html, summary.csv, junit.xml and so on
  campaign.lock    locked by the running process; names the shard, the build and the programs
  failures/        the first three runs of each kind of failure with their traces, and a shrunk
                   scenario for each of the first five kinds; clusters have no traces, and runs in
                   real time are not shrunk
  runs/            the record, history and logs of each run of a cluster

`aftermath report` merges shards, in any order, into the records and numbers of the whole
campaign; its figures may show other runs. A shard judges its runs, but no case as a whole. A
shard without a run exits with 4.

Examples:
  aftermath campaign scenarios/campaign.toml --seeds 0..10000 --out big
  aftermath campaign scenarios/campaign.toml --shard 2/8 --time-limit 30m --out part-2
  aftermath report part-*/records.jsonl --out whole

Exit codes: 0 no finished run is broken, 1 broken, 2 wrong usage, invalid scenario or write error,
3 inconclusive, 4 nothing ran, 101 a bug in aftermath, 130 interrupted.";

/// Below `aftermath search --help`.
pub const SEARCH: &str = "\
The search tries a grid of values, with the same seeds at each, and then bisects the first
crossing. Integers are resolved to 1, and times and shares to the unit of --from and --to, or to
1/4096 of the range if that is coarser. The condition holds at a value if any run meets it. If a
run ends before a time is known, its lower bound is used, and it is never below a limit. A curve
that crosses more than once is reported.

The table shows the last value at which no run meets the condition, and the first at which one
does.

Examples:
  aftermath search scenarios/faults/pause.toml --parameter fault.0.for --from 10ms --to 2s \\
      --until 'recovery.silence > 50ms'
  aftermath search scenarios/flights.toml --parameter timing.interval --from 100ms --to 2s \\
      --until 'recovery > 900ms' --strategy passive-standby

Exit codes: 0 a threshold was found, or the range has none; 2 wrong usage, scenario or parameter;
3 a value is inconclusive; 4 nothing ran; 101 a bug in aftermath; 130 interrupted (finished runs
are written).";

/// Below `aftermath pick --help`.
pub const PICK: &str = "\
Every candidate runs with the same seeds, and its worst run counts. The cheapest one that meets
the requirements runs again on fresh seeds, which follow those of the choice. If it fails there,
the next is tried on other fresh seeds. A candidate is never picked if one of its runs is broken,
inconclusive, outside the fault model or without an effective fault, or did not measure a
quantity that you name.

No limit on downtime, recovery time or memory is confirmed if the tuples kept for replay grow with
uptime. A limit on either time is also tried with the faults late in the stream.

Limits are written as the budgets of `check`. `aftermath list quantities` lists the quantities
and their short names.

Examples:
  aftermath pick scenarios/tradeoff.toml --guarantee exactly-once --require 'recovery < 1s'
  aftermath pick scenarios/tradeoff.toml --require 'network <= 10%' --least recovery
  aftermath pick scenarios/flights.toml --guarantee at-least-once --case 'plain sink'

Exit codes: 0 a pick was confirmed; 1 every candidate misses, and the nearest is named; 2 wrong
usage, invalid scenario or write error; 3 no pick, and evidence is missing for some candidates;
4 nothing ran; 101 a bug in aftermath; 130 interrupted.";

/// Below `aftermath replay --help`.
pub const REPLAY: &str = "\
Every broken run is printed with the command that replays it. A simulated run is executed twice,
and both executions must match event by event. Real processes get the same inputs and fault
schedule again, but their timing and outcome may differ. A cluster with --deterministic repeats its
run, prints its hash, and writes the logs of all hosts to cluster.log in the order of virtual time.

A trace identifies each effect by node, #incarnation.handler and index, and a fault can be
injected there: at = { node = \"delays/0/0\", incarnation = 1, handler = 57, effect = 2 } is just
before effect 2 of `delays/0/0 #1.57`. An index equal to the number of effects means after the
last. Strategies also name their protocol points (`aftermath list points`):
at = { point = \"took-over\", nth = 2 }.

Examples:
  aftermath replay scenarios/flights.toml --strategy upstream-backup --seed 3
  aftermath replay scenarios/flights.toml --strategy passive-standby --diagram failover.svg
  aftermath replay scenarios/flights.toml --strategy amnesia --trace | less
  aftermath replay scenarios/flights.toml --strategy amnesia --trace=1.5s..2s
  RUST_LOG=info aftermath replay scenarios/flights.toml --strategy amnesia

RUST_LOG=info logs faults, restarts and activations to stderr, in virtual time; debug adds
protocol points, and trace adds every handler.

Exit codes: 0 held or not covered, 1 broken, 2 wrong usage or invalid scenario, 3 inconclusive,
101 a bug in aftermath.";

/// Below `aftermath sweep --help`.
pub const SWEEP: &str = "\
A protocol point lies between any two effects of a handler on a machine that may fail: a replica
of a protected operator, or a coordinator. At each point, one run crashes the process and another
loses the machine, which later returns. A run ends early once it has converged with the reference
run. Each cell of the table shows the worst outcome and its number of runs:
  held, duplicated, lost, wrong (a value or a final state), stuck
  ?        some of these runs are outside the strategy's fault model
  BROKEN   this many runs broke the claimed guarantee; a scenario for the first one is written

--faults chooses other kinds of failures, and --sources adds the sources to the machines:
  pause            the process stands still after each handler in turn
  storage-refuse   the machine's saves fail, from each save on
  redelivery       its messages, sent or received from each handler on, arrive a second time
A run in which one of these has no effect is not counted.

For a service, the points are the sends, file operations and marks of its hosts. At each, one run
crashes the process and another cuts the power, in addition to the written faults. All runs go
from start to end, the report is that of `run`, and each broken run gets a scenario in points/.

Examples:
  aftermath sweep scenarios/sweep.toml
  aftermath sweep scenarios/sweep.toml --strategy passive-standby --all
  aftermath sweep scenarios/sweep.toml --second --pairs 20000
  aftermath sweep scenarios/sweep.toml --second --first-for 1s --pairs 20000
  aftermath sweep scenarios/sweep.toml --faults pause,storage-refuse,redelivery --limit 200
  aftermath sweep scenarios/sweep.toml --second --first-faults machine-loss --faults redelivery

Exit codes: 0 no guarantee broken, 1 a guarantee broken, 2 wrong usage or invalid scenario,
3 inconclusive, 4 nothing ran, 130 interrupted (finished runs are written), 101 a bug in
aftermath: a run that ended early gets another verdict when it is run from start to end.";

/// Below `aftermath shrink --help`.
pub const SHRINK: &str = "\
Shrinking keeps the seed, and removes faults, tuples, keys, operators and settings while the run
still shows the same violation. It works on your own fault schedules and on those of a swarm. The
resulting scenario has the timeline in a comment and fails when it is run. Once the bug is fixed,
keep it as a regression test. A cluster needs --deterministic, and only its faults are removed.

Examples:
  aftermath shrink scenarios/swarm.toml --case window --strategy upstream-backup --seed 17
  aftermath shrink scenarios/planted/static-role.toml --seed 3 --out small.toml
  aftermath run small.toml                       exit code 1

Ctrl-C stops the search and writes the smallest scenario so far. A second Ctrl-C exits at once.

Exit codes: 0 shrunk, 2 wrong usage, invalid scenario or write error, 3 the run is not broken,
101 a bug in aftermath, 130 interrupted.";

/// Below `aftermath compare --help`.
pub const COMPARE: &str = "\
Each file is CSV, JSON lines or a table of psql, plain or gzip; a build with the feature
`parquet` also reads Parquet. A column can be a path into JSON, such as after.id.

An id that appears twice in EXPECTED is expected twice. Values are compared by meaning: 17.50 is
17.5, and the order of JSON keys does not matter. A time is a number in any unit, or a timestamp
such as 2026-01-31T12:00:00.250Z; only the order matters. If a column has another name in
OBSERVED, give both names: --id order_id=orderId.

Differences:
  lost         expected outputs that are missing
  duplicates   more copies than expected
  wrong        outputs with another value
  unexpected   outputs whose id is not in EXPECTED
  reordered    outputs that arrived after one that follows them in EXPECTED
compare.csv lists each with its file and line; for a lost output, those of EXPECTED.

Examples:
  aftermath compare expected.csv observed.csv
  aftermath compare expected.csv observed.csv --claims exactly-once
  aftermath compare orders.csv topic.jsonl --id order,line --value amount --claims at-least-once

Exit codes: 0 the guarantee held, or none was claimed; 1 broken; 2 wrong usage, an error in a
file, or a write error.";

/// Below `aftermath history --help`.
pub const HISTORY: &str = "\
A history has one event for the invocation of each operation, and one for its completion: ok,
fail (certainly no effect) or unknown. The format is recognised by the content:
  {\"process\":0,\"type\":\"invoke\",\"f\":\"write\",\"key\":7,\"value\":1,\"time\":1500}
  {:process 0, :type :invoke, :f :write, :value [7 1]}
  INFO  jepsen.util - 0 :invoke :write 1

Models and their functions:
  set            add, has, read, final
  queue          enqueue, dequeue, final
  log            send, poll, final; a record is [partition, offset, value]
  counter        add, read, final
  unique-ids     generate
  cas-register   read, write, cas; must be linearizable
  kv             get, put, append; must be linearizable
  ping           ping
  mutex          acquire, release; must be linearizable
  list-append    txn: a list of [\"append\", key, value] and [\"r\", key, list]
  rw-register    txn: a list of [\"w\", key, value] and [\"r\", key, value]
  bank           transfer, read; the total stays, and no balance is negative

Levels of --isolation:
  read-uncommitted, read-committed, repeatable-read, snapshot-isolation, serializable
In the order of each process:
  strong-session-read-uncommitted, strong-session-read-committed,
  strong-session-snapshot-isolation, strong-session-serializable
In the order of real time:
  strong-read-committed, strong-snapshot-isolation, strict-serializable
What PostgreSQL calls repeatable read is snapshot-isolation.

Examples:
  aftermath history history.edn --model cas-register
  aftermath history history.jsonl --model queue --claims at-least-once --unordered
  aftermath history history.edn --model list-append --isolation serializable

Exit codes: 0 valid; 1 invalid; 2 wrong usage, an error in the file, or a write error;
3 undecided: evidence such as the final read is missing, or the budget is spent.";

/// Below `aftermath report --help`.
pub const REPORT: &str = "\
The same records give the same report, byte for byte. Figures of single runs come from the
stories.jsonl next to the records. The records of a campaign may be split into any files, in any
order: they contain the plan, so cases are judged again. For other records, the verdicts of whole
cases come from the cases.jsonl next to each file. A run that appears twice counts once.

A folder stands for its records.jsonl or, if a killed command left none, for the record.json of
each run in its runs/. The history and logs of real runs are copied to --out.

Examples:
  aftermath report aftermath-out/records.jsonl --out again
  aftermath report aftermath-out --x downtime --y memory --out memory
  aftermath report monday/records.jsonl tuesday/records.jsonl --out both
  aftermath report part-*/records.jsonl --strict --out whole

Exit codes: 0 written, 2 wrong usage, or a file that cannot be read or written.
With --strict also: 1 broken, 3 runs are missing or a case is inconclusive,
101 a bug in aftermath.";

/// Below `aftermath completions --help`.
pub const COMPLETIONS: &str = "\
Examples:
  aftermath completions bash > ~/.local/share/bash-completion/completions/aftermath
  aftermath completions zsh > \"${fpath[1]}/_aftermath\"
  aftermath completions fish > ~/.config/fish/completions/aftermath.fish";

/// Below `aftermath list --help`.
pub const LIST: &str = "\
Examples:
  aftermath list               everything
  aftermath list strategies    with their options
  aftermath list points        where a fault can be injected
  aftermath list quantities    the metrics for [expect] and for budgets
  aftermath list keys          every scenario key, its limits and its default
  aftermath list keys timing   the keys of one table, or one: timing.interval";

/// Below `aftermath schema --help`.
pub const SCHEMA: &str = "\
Editors use the schema to complete, validate and document scenario keys. Name it in the first
line of a scenario:
  #:schema schema.json

Examples:
  aftermath schema > schema.json";
