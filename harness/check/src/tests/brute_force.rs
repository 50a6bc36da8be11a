//! The verdicts on small random transactions equal those of a search over all their orders, which
//! runs them on a database and knows nothing of graphs.

use super::system::run;
use crate::hash::mix;
use crate::isolation::{Cycles, Kept};
use crate::transaction::accesses;
use crate::{Budget, Call, CheckOptions, Isolation, Model, Operation, Outcome, Value, Verdict};
use std::collections::BTreeMap;

type State = BTreeMap<Value, Value>;

/// Up to six transactions on two or three keys. Each reads from random earlier states.
fn history(model: Model, seed: u64) -> Vec<Operation> {
    let mut state = mix(seed);
    let mut draw = |bound: u64| {
        state = mix(state.wrapping_add(1));
        state % bound
    };
    let keys = 2 + draw(2);
    let write = if model == Model::ListAppend { "append" } else { "w" };
    let mut states = vec![State::new()];
    let mut history = Vec::new();
    let mut idle_ns = [0; 4];
    let has_snapshots = draw(2) == 0;
    for nth in 0..3 + draw(4) {
        let request = (0..1 + draw(3)).map(|step| match draw(2) {
            0 => vec!["r".into(), draw(keys).into(), Value::Null],
            _ => vec![write.into(), draw(keys).into(), (10 * nth + step).into()],
        });
        let request: Value = request.collect();
        let mut newest = states[states.len() - 1].clone();
        run(&mut newest, &request);
        let mut age = draw(3) as usize;
        let seen = (0..accesses(&request).count()).map(|step| {
            age = if has_snapshots { age } else { draw(3) as usize };
            let mut state = states[states.len().saturating_sub(1 + age)].clone();
            run(&mut state, &request).as_list().unwrap()[step].clone()
        });
        let seen = seen.collect();
        let outcome = match draw(12) {
            0 => Outcome::Fail(String::new()),
            1 => Outcome::Unknown(String::new()),
            _ => Outcome::Ok(seen),
        };
        states.extend((matches!(outcome, Outcome::Ok(_)) || draw(2) == 0).then_some(newest));
        let client = draw(4);
        let invoked_ns = (idle_ns[client as usize] + 1).max(10 * nth) + draw(25);
        let completed_ns = invoked_ns + 1 + draw(30);
        idle_ns[client as usize] = completed_ns;
        let call = Call::new("txn", request);
        history.push(Operation { client, call, invoked_ns, completed_ns, outcome });
    }
    history.sort_by_key(|operation| operation.invoked_ns);
    history
}

struct Orders<'a> {
    history: &'a [Operation],
    level: Isolation,
    /// The state after each commit.
    states: Vec<State>,
    /// For each transaction, the number of states at its commit.
    committed: Vec<Option<usize>>,
}

impl Orders<'_> {
    /// Whether the others can commit in some order. Those with an unknown outcome need not.
    fn exists(&mut self) -> bool {
        let open = (0..self.history.len()).filter(|at| self.committed[*at].is_none());
        let open = Vec::from_iter(open.filter(|at| !self.history[*at].is_fail()));
        if open.iter().all(|at| self.history[*at].is_unknown()) {
            return true;
        }
        open.into_iter().any(|at| {
            if !self.can_commit(at) {
                return false;
            }
            let mut state = self.states[self.states.len() - 1].clone();
            run(&mut state, self.history[at].body());
            self.committed[at] = Some(self.states.len());
            self.states.push(state);
            let exists = self.exists();
            self.states.pop();
            self.committed[at] = None;
            exists
        })
    }

    fn can_commit(&self, at: usize) -> bool {
        let operation = &self.history[at];
        let last = self.states.len() - 1;
        let is_earlier = |other: &Operation| match self.level.keeps() {
            Kept::Nothing => false,
            Kept::Sessions if other.client != operation.client => false,
            _ => other.is_ok() && other.completed_ns < operation.invoked_ns,
        };
        let earlier = self.history.iter().zip(&self.committed).filter(|(it, _)| is_earlier(it));
        let earlier: Option<Vec<usize>> = earlier.map(|(_, commit)| *commit).collect();
        let Some(first) = earlier.map(|commits| commits.into_iter().max().unwrap_or(0)) else {
            return false;
        };
        let steps = Vec::from_iter(accesses(operation.body()));
        let sees = |state: usize, step: usize| {
            let result = run(&mut self.states[state].clone(), operation.body());
            !operation.is_ok() || accesses(&result).nth(step).unwrap().value == steps[step].value
        };
        let sees_all = |state: usize| (0..steps.len()).all(|step| sees(state, step));
        let writes =
            |until: usize| steps[..until].iter().filter(|it| !it.is_read()).map(|it| it.key);
        let stored = |state: usize, key| self.states[state].get(key).filter(|it| !it.is_null());
        match self.level.forbids() {
            Cycles::All => sees_all(last),
            // The first of two concurrent writers of a key to commit wins.
            Cycles::Nonadjacent => (first..=last).any(|start| {
                sees_all(start)
                    && writes(steps.len()).all(|it| stored(start, it) == stored(last, it))
            }),
            // A key that it has written is locked. Any other read sees any committed state.
            _ => (0..steps.len()).all(|step| {
                let is_locked = writes(step).any(|key| key == steps[step].key);
                (if is_locked { last } else { 0 }..=last).any(|state| sees(state, step))
            }),
        }
    }
}

fn agree(seeds: std::ops::Range<u64>) {
    for model in [Model::ListAppend, Model::RwRegister] {
        for &level in Isolation::ALL {
            let mut counts = [0; 2];
            for seed in seeds.clone() {
                let history = &history(model, seed);
                let states = vec![State::new()];
                let committed = vec![None; history.len()];
                let exists = Orders { history, level, states, committed }.exists();
                let options = CheckOptions { isolation: level, ..CheckOptions::default() };
                let report = crate::check_with(model, &options, Budget::default(), history).report;
                let is_invalid = matches!(report.verdict, Verdict::Invalid(_));
                // The search is that of read committed, which is stronger.
                let is_exact = level.forbids() > Cycles::OfWrites;
                let all = || Vec::from_iter(history.iter().map(Operation::to_string)).join("\n");
                let agrees = is_invalid != exists || !is_exact && !is_invalid;
                assert!(agrees, "{model:?} {level:?} {seed}: {report:?}\n{}", all());
                counts[usize::from(exists)] += 1;
            }
            let least = (seeds.end - seeds.start) / 50;
            assert!(counts.iter().all(|count| *count > least), "{model:?} {level:?} {counts:?}");
        }
    }
}

#[test]
fn verdicts_equal_those_of_a_search_over_all_orders() {
    agree(seeds());
}

/// With so few steps, the search at one level often gives up, and stronger levels are tried.
#[test]
fn a_small_budget_never_makes_a_verdict_wrong_or_a_weaker_level_harder() {
    for model in [Model::ListAppend, Model::RwRegister] {
        for seed in seeds() {
            let history = &history(model, seed);
            let budget = Budget { steps: 2 * (seed % 20), ..Budget::default() };
            let mut valid = Vec::new();
            let mut undecided = Vec::new();
            for &level in
                Isolation::ALL.iter().filter(|level| level.forbids() >= Cycles::Nonadjacent)
            {
                let states = vec![State::new()];
                let committed = vec![None; history.len()];
                let mut orders = Orders { history, level, states, committed };
                let options = CheckOptions { isolation: level, ..CheckOptions::default() };
                match crate::check_with(model, &options, budget, history).report.verdict {
                    Verdict::Valid => {
                        assert!(orders.exists(), "{model:?} {level:?} {seed}");
                        valid.push(level);
                    }
                    Verdict::Invalid(_) => assert!(!orders.exists(), "{model:?} {level:?} {seed}"),
                    Verdict::Undecided(_) => undecided.push(level),
                }
            }
            for level in undecided {
                let proof = valid.iter().find(|stronger| stronger.implies(level));
                assert_eq!(proof, None, "{model:?} {level:?} {seed}");
            }
        }
    }
}

fn seeds() -> std::ops::Range<u64> {
    let number = |variable| std::env::var(variable).ok().map(|text| text.parse::<u64>().unwrap());
    let first = number("AFTERMATH_FIRST_SEED").unwrap_or(0);
    first..first + number("AFTERMATH_SEEDS").unwrap_or(1_000)
}
