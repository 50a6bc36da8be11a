//! The plan of a campaign, which is the first line of its records: which runs there are, in which
//! order reports show them, and the expectations.

use aftermath_judge::judgement::Expected;
use aftermath_record::load;
use aftermath_record::record::{CaseName, Record};
use aftermath_runner::explore::campaign::Block;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct CampaignPlan {
    /// The version of the program.
    program: String,
    /// In the order in which the command named them.
    scenarios: Vec<PlannedScenario>,
}

#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct PlannedScenario {
    name: String,
    /// Its file as the command named it: the replay lines of records contain it.
    path: String,
    /// A hash of its text and of the rows that it reads.
    content: String,
    /// From the first seed up to but not including the last.
    seeds: (u64, u64),
    world: String,
    /// Whether all cases are clusters in virtual time, as `--deterministic` makes them.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    deterministic: bool,
    /// The options `--aimed` and `--guarantee`, as far as they were given.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    options: Vec<String>,
    cases: Vec<PlannedCase>,
}

/// A case under one strategy.
#[derive(Clone, PartialEq, Debug, Serialize, Deserialize)]
pub struct PlannedCase {
    name: String,
    /// The strategy, or mixture of strategies.
    strategy: String,
    /// The strata of each seed, if the case is stratified.
    strata: Option<u32>,
    pub expected: Expected,
}

impl PlannedScenario {
    pub fn name_of(&self, case: &PlannedCase) -> CaseName {
        let scenario = self.name.clone();
        let strategy = case.strategy.clone();
        CaseName { scenario, case: case.name.clone(), strategy }
    }

    /// Seeds times strata; `None` if the seeds run backwards or the product overflows.
    fn runs_of(&self, case: &PlannedCase) -> Option<u64> {
        let seeds = self.seeds.1.checked_sub(self.seeds.0)?;
        seeds.checked_mul(case.runs_of_seed())
    }
}

impl PlannedCase {
    fn runs_of_seed(&self) -> u64 {
        u64::from(self.strata.unwrap_or(1))
    }
}

impl CampaignPlan {
    pub fn of(blocks: &[Block]) -> CampaignPlan {
        let scenarios = blocks.chunk_by(|a, b| a.scenario.name == b.scenario.name).map(|blocks| {
            let Block { scenario, seeds, worlds, .. } = &blocks[0];
            let cases = blocks.iter().map(|block| PlannedCase {
                name: block.case.name().to_string(),
                strategy: block.case.label().to_string(),
                strata: block.strata,
                expected: Expected::of(block.case),
            });
            let demand = scenario.demanded.map(|claims| format!("--guarantee {}", claims.name()));
            PlannedScenario {
                name: scenario.name.clone(),
                path: scenario.path.clone(),
                content: scenario.content.clone(),
                seeds: (seeds.start, seeds.end),
                world: worlds.name().to_string(),
                deterministic: blocks.iter().all(|block| block.case.is_deterministic_cluster()),
                options: Vec::from_iter(
                    scenario.is_aimed.then(|| "--aimed".to_string()).into_iter().chain(demand),
                ),
                cases: cases.collect(),
            }
        });
        let program = env!("CARGO_PKG_VERSION").to_string();
        CampaignPlan { program, scenarios: scenarios.collect() }
    }

    /// The line that stands at the head of the records.
    pub fn line(&self) -> String {
        load::head(&serde_json::to_string(self).expect("a plan has only string keys"))
    }

    /// The plan that a line contains, if it is the head of records.
    pub(crate) fn read(line: &str) -> Option<Result<CampaignPlan, String>> {
        let plan = serde_json::from_str::<CampaignPlan>(load::planned(line)?);
        let plan = plan.map_err(|e| e.to_string()).and_then(|plan| plan.check().map(|()| plan));
        Some(plan.map_err(|error| format!("invalid campaign header: {error}")))
    }

    /// Whether such a campaign is possible: a file may say anything.
    fn check(&self) -> Result<(), String> {
        let mut runs = 0u64;
        for (scenario, case) in self.cases() {
            let all = scenario.runs_of(case).and_then(|of_case| runs.checked_add(of_case));
            let (from, to) = scenario.seeds;
            runs = all
                .filter(|all| *all <= u64::from(u32::MAX))
                .ok_or_else(|| format!("invalid seed range {from}..{to} for {}", scenario.name))?;
        }
        Ok(())
    }

    /// All cases, in the order in which reports show them.
    pub fn cases(&self) -> impl Iterator<Item = (&PlannedScenario, &PlannedCase)> {
        self.scenarios.iter().flat_map(|scenario| scenario.cases.iter().map(move |c| (scenario, c)))
    }

    /// Why one report cannot show the runs of two campaigns, if it cannot: it tells runs apart by
    /// the names of their scenarios.
    pub fn conflict(&self, other: &CampaignPlan) -> Option<String> {
        let same = |here: &PlannedScenario| {
            let there = other.scenarios.iter().find(|there| there.name == here.name);
            there.is_none_or(|there| {
                there.content == here.content
                    && there.options == here.options
                    && self.program == other.program
            })
        };
        let PlannedScenario { name, content, .. } =
            self.scenarios.iter().find(|here| !same(here))?;
        let is_same_file =
            |there: &PlannedScenario| there.name == *name && there.content == *content;
        Some(if self.program == other.program && other.scenarios.iter().any(is_same_file) {
            format!(
                "scenario {name} was run with another --guarantee or --aimed in this file than in \
                 the preceding ones; report on each separately"
            )
        } else if self.program == other.program {
            format!(
                "scenario {name}, or a file that it reads, differs between this file and the \
                 preceding ones; report on each separately, or change the `name` of one"
            )
        } else {
            format!(
                "scenario {name} was run by aftermath {} in this file, and by {} in the preceding \
                 ones; report on each version separately",
                other.program, self.program
            )
        })
    }

    /// How the campaign of a folder (`self`) differs from the one that is asked for now.
    pub fn differences(&self, now: &CampaignPlan) -> Vec<String> {
        let here = now.facts();
        let there = self.facts();
        let names: BTreeSet<&String> = there.keys().chain(here.keys()).collect();
        let difference = |name: &String| match (there.get(name), here.get(name)) {
            (Some(there), Some(here)) if there == here => None,
            (Some(there), Some(here)) => Some(format!("{name}: {there} stored, {here} now")),
            (Some(_), None) => Some(format!("{name}: stored, but not requested now")),
            (None, _) => Some(format!("{name}: requested now, but not stored")),
        };
        let mut list: Vec<String> = names.into_iter().filter_map(difference).collect();
        let more = list.len().saturating_sub(DIFFERENCES_MAX);
        if more > 0 {
            list.truncate(DIFFERENCES_MAX);
            list.push(format!("and {more} more"));
        } else if list.is_empty() && self != now {
            list.push("the expectations".to_string());
        }
        list
    }

    /// Everything that determines the runs, by name.
    fn facts(&self) -> BTreeMap<String, String> {
        let mut facts = BTreeMap::from([("version of aftermath".into(), self.program.clone())]);
        for scenario in &self.scenarios {
            let PlannedScenario {
                name,
                path,
                content,
                seeds,
                world,
                deterministic,
                options,
                cases,
            } = scenario;
            facts.extend(options.iter().map(|it| (format!("{it} for {name}"), String::new())));
            if *deterministic {
                facts.insert(format!("--deterministic for {name}"), String::new());
            }
            facts.extend([
                (format!("path of {name}"), path.clone()),
                (format!("content of {name} and of the files that it reads"), content.clone()),
                (format!("seeds of {name}"), format!("{}..{}", seeds.0, seeds.1)),
                (format!("world of {name}"), world.clone()),
            ]);
            let case = |case: &PlannedCase| {
                (format!("cases of {name}: {} / {}", case.name, case.strategy), String::new())
            };
            facts.extend(cases.iter().map(case));
        }
        facts
    }
}

/// Most differences of two campaigns that a message lists.
const DIFFERENCES_MAX: usize = 10;

/// The numbers of all runs of some campaigns, in the order in which reports show them.
pub struct RunNumbers {
    by_name: BTreeMap<CaseName, Vec<PlannedRuns>>,
    pub runs: u64,
}

/// The runs of a case.
struct PlannedRuns {
    /// The number of the case among those of all campaigns.
    case: usize,
    /// The number of its first run.
    first: u64,
    seeds: (u64, u64),
    runs_of_seed: u64,
}

/// Which run of the campaigns a record is of.
#[derive(Clone, Copy)]
pub struct RunNumber {
    pub run: u64,
    pub case: usize,
    /// Its number among the runs of the case.
    pub within_case: u64,
}

impl RunNumbers {
    pub fn of(plans: &[CampaignPlan]) -> RunNumbers {
        let mut numbers = RunNumbers { by_name: BTreeMap::new(), runs: 0 };
        for (number, (scenario, case)) in plans.iter().flat_map(CampaignPlan::cases).enumerate() {
            let runs = PlannedRuns {
                case: number,
                first: numbers.runs,
                seeds: scenario.seeds,
                runs_of_seed: case.runs_of_seed(),
            };
            numbers.by_name.entry(scenario.name_of(case)).or_default().push(runs);
            numbers.runs += scenario.runs_of(case).expect("the plan has been checked");
        }
        numbers
    }

    /// Whether a campaign planned this case.
    pub fn has(&self, name: &CaseName) -> bool {
        self.by_name.contains_key(name)
    }

    /// The numbers of a run: one for each campaign that planned it.
    pub fn find(&self, record: &Record) -> impl Iterator<Item = RunNumber> {
        let seed = record.run.seed;
        let stratum = u64::from(record.run.stratum.unwrap_or(0));
        self.by_name.get(&record.run.case_name()).into_iter().flatten().filter_map(move |runs| {
            let planned = (runs.seeds.0..runs.seeds.1).contains(&seed);
            (planned && stratum < runs.runs_of_seed).then(|| {
                let within_case = (seed - runs.seeds.0) * runs.runs_of_seed + stratum;
                RunNumber { run: runs.first + within_case, case: runs.case, within_case }
            })
        })
    }

    /// How many runs of each case are planned.
    pub fn planned(plans: &[CampaignPlan]) -> impl Iterator<Item = u64> {
        let cases = plans.iter().flat_map(CampaignPlan::cases);
        cases.map(|(scenario, case)| scenario.runs_of(case).expect("the plan has been checked"))
    }
}
