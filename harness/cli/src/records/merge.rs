//! Files of records as one: runs of campaigns in the order in which the campaign shows them,
//! however they were split, and other runs behind them. Memory holds 16 bytes a run.

use super::RecordsError;
use super::failures::{FailureGroup, FailureGroups};
use super::judged::JudgedRuns;
use super::pictured::{Candidates, pictured_runs};
use super::plan::{CampaignPlan, RunNumbers};
use aftermath_core::hash::TraceHash;
use aftermath_judge::judgement::CaseVerdict;
use aftermath_record::load::{self, LineError};
use aftermath_record::record::{CaseName, CaseResult, OBSERVED, Record, RunIdentity};
use aftermath_record::success::Standing;
use aftermath_record::summary::standing::of_verdicts;
use aftermath_record::summary::{Report, Row, Summary};
use aftermath_record::timeline::TracedRun;
use aftermath_reports::write::TIMELINES;
use std::collections::{BTreeMap, BTreeSet};
use std::fs::File;
use std::hash::{Hash, Hasher};
use std::io::{self, BufRead, BufReader, Seek, Write};
use std::path::{Path, PathBuf};

/// Files that are open at once.
const OPEN_MAX: usize = 64;

/// Runs from this number on belong to no campaign: their number is a hash.
const OUTSIDE: u64 = 1 << 63;

pub struct MergedRecords {
    files: Vec<PathBuf>,
    /// Where each file begins, if all are one text, bytes.
    starts: Vec<u64>,
    plans: Vec<CampaignPlan>,
    numbers: RunNumbers,
    /// The number of each run, and where its line begins.
    runs: Vec<(u64, u64)>,
    /// Verdicts that came with files of no campaign.
    cases: Vec<CaseResult>,
    /// The cases of no campaign whose runs are not all there.
    incomplete: BTreeSet<CaseName>,
    /// Told runs that lie beside the files.
    timelines: Vec<TracedRun>,
}

pub struct MergedSummary {
    pub report: Report,
    /// Failing runs of campaigns, by kind.
    pub failures: Vec<FailureGroup>,
    /// How many runs differ between two worlds, and the command that repeats the first of them.
    pub disagreements: u64,
    pub first_disagreement: Option<String>,
    /// The runs that figures may show once all shards of their campaign are joined.
    pub candidates: Vec<RunIdentity>,
    /// How each unfinished case of a campaign stands if it gets no further run.
    pub final_standings: BTreeMap<CaseName, Standing>,
}

/// Two records with the same identity are of the same run, in any world.
fn identity(record: &Record) -> RunIdentity {
    RunIdentity { world: String::new(), ..record.run.clone() }
}

/// The part of a record that is the same in all records of a run. The path of the scenario may
/// differ, and so may the baseline of a sweep whose shards were blessed in turn.
fn result_of(record: &Record) -> Record {
    let mut result = Record { replay: String::new(), ..record.clone() };
    if let Some(plan) = result.history.as_mut().and_then(|history| history.steps.sweep.as_mut()) {
        plan.known_findings.clear();
    }
    result
}

/// Whether both are the first run of one sweep, and only `whole` has planned the runs at its timers.
fn completes_plan(whole: &Record, cut_short: &Record) -> bool {
    let split = |record: &Record| {
        let mut result = result_of(record);
        let plan = result.history.as_mut()?.steps.sweep.take()?;
        Some((result, plan.unsurveyed_timers))
    };
    matches!((split(whole), split(cut_short)), (Some((one, 0)), Some((other, 1..))) if one == other)
}

/// Rejects a case that has runs in both real and virtual time, which its row would average.
/// `worlds` has the world of each case of real processes so far.
fn require_one_clock(
    worlds: &mut BTreeMap<CaseName, String>,
    run: &RunIdentity,
) -> Result<(), LineError> {
    if run.is_real() && *worlds.entry(run.case_name()).or_insert(run.world.clone()) != run.world {
        return Err(LineError(format!(
            "{} has runs in both real and virtual time; report on each separately, or change the \
             `name` of one scenario",
            run.case_name()
        )));
    }
    Ok(())
}

impl MergedRecords {
    /// # Errors
    /// When a file cannot be read, when two records of one run differ, and when scenarios of two
    /// campaigns have the same name.
    pub fn read(paths: &[PathBuf]) -> Result<MergedRecords, RecordsError> {
        let mut plans = Vec::new();
        let mut cases = Vec::new();
        let mut timelines = Vec::new();
        let mut folders = BTreeMap::new();
        let mut told = BTreeSet::new();
        let mut folder_of = Vec::new();
        for path in paths {
            if path.metadata().is_ok_and(|file| !file.is_file() && !file.is_dir()) {
                return Err(RecordsError::Conflict(format!(
                    "{}: not a regular file (records are read twice); save the input to a file \
                     first",
                    path.display()
                )));
            }
            let has_plan = read_plans(path, &mut plans)?;
            let verdicts = path.with_file_name("cases.jsonl");
            let folder = verdicts.canonicalize().ok().filter(|it| !has_plan && it.is_file());
            if let Some(folder) = folder.as_ref().filter(|it| !folders.contains_key(*it)) {
                let own = load::read_cases(&verdicts)?;
                folders.insert(folder.clone(), JudgedRuns::of(&own));
                cases.extend(own);
            }
            folder_of.push(folder);
            let own = path.with_file_name(TIMELINES);
            if own.is_file() && told.insert(own.canonicalize().ok()) {
                timelines.extend(load::read_timelines(&own)?);
            }
        }
        let numbers = RunNumbers::of(&plans);
        let files = paths.to_vec();
        timelines.sort_by(|a, b| a.run.cmp(&b.run));
        timelines.dedup_by(|a, b| a.run == b.run);
        // Cases of campaigns are judged again.
        cases.retain(|case| !numbers.has(&case.name()));
        let mut starts = Vec::new();
        let mut runs = Vec::new();
        let mut start = 0;
        let mut clocks = BTreeMap::new();
        for (path, folder) in paths.iter().zip(&folder_of) {
            let mut judged = folder.as_ref().and_then(|folder| folders.get_mut(folder));
            starts.push(start);
            let mut end = start;
            load::each_line(path, |offset, line| {
                end = start + offset + line.len() as u64 + 1;
                if load::planned(line).is_none() {
                    let record = load::record(line)?;
                    if record.run.world == OBSERVED {
                        let why = "written by `aftermath compare`, which produces its own report";
                        return Err(LineError(why.to_string()));
                    }
                    require_one_clock(&mut clocks, &record.run)?;
                    let number = numbers.find(&record).next().map(|number| number.run);
                    let number = number.unwrap_or_else(|| outside(&record));
                    if let Some(judged) = &mut judged {
                        judged.add(record.run.case_name(), number);
                    }
                    runs.push((number, start + offset));
                }
                Ok(())
            })?;
            start = end;
        }
        let incomplete = folders.into_values().flat_map(JudgedRuns::incomplete);
        let incomplete = incomplete.filter(|name| !numbers.has(name)).collect();
        let mut merged =
            MergedRecords { files, starts, plans, numbers, runs, cases, incomplete, timelines };
        merged.runs.sort_unstable();
        merged.remove_repeated()?;
        merged.runs.sort_by_key(
            |(number, at)| if *number < OUTSIDE { (*number, 0) } else { (OUTSIDE, *at) },
        );
        Ok(merged)
    }

    /// Keeps one record of each run.
    fn remove_repeated(&mut self) -> Result<(), RecordsError> {
        let mut kept: Vec<(u64, u64)> = Vec::with_capacity(self.runs.len());
        let mut lines = Lines::of(self);
        for &(number, at) in &self.runs {
            if let Some(last) = kept.last_mut().filter(|(last, _)| *last == number) {
                let first = lines.record(last.1)?;
                let second = lines.record(at)?;
                if result_of(&first) == result_of(&second) || completes_plan(&first, &second) {
                    continue;
                }
                if completes_plan(&second, &first) {
                    last.1 = at;
                    continue;
                }
                // Two runs outside of campaigns may have the same hash.
                if number < OUTSIDE || identity(&first) == identity(&second) {
                    return Err(RecordsError::Conflict(format!(
                        "{} and {} contain the same run with different results; the cause is a \
                         different version of aftermath, a different scenario with the same name, \
                         or a bug in aftermath\n{}",
                        lines.place(last.1),
                        lines.place(at),
                        first.replay
                    )));
                }
            }
            kept.push((number, at));
        }
        self.runs = kept;
        Ok(())
    }

    pub fn runs(&self) -> usize {
        self.runs.len()
    }

    /// # Errors
    /// When a file cannot be read any more.
    pub fn summary(&self) -> Result<MergedSummary, RecordsError> {
        self.summary_with(|_, _| Ok(()))
    }

    /// As [`MergedRecords::summary`], but `prepare` first gets each record with its file.
    ///
    /// # Errors
    /// When a file cannot be read any more, and those of `prepare`.
    pub fn summary_with(
        &self,
        mut prepare: impl FnMut(&Path, &mut Record) -> Result<(), RecordsError>,
    ) -> Result<MergedSummary, RecordsError> {
        let cases: Vec<_> = self.plans.iter().flat_map(CampaignPlan::cases).collect();
        let mut verdicts = vec![CaseVerdict::default(); cases.len()];
        let mut summary = Summary::default();
        let mut candidates = Candidates::default();
        let mut failures = FailureGroups::default();
        let mut disagreements = 0;
        let mut first_disagreement = None;
        let mut lines = Lines::of(self);
        for (_, at) in &self.runs {
            let mut record = lines.record(*at)?;
            let file = lines.find(*at).0;
            prepare(&self.files[file], &mut record)?;
            summary.add(&record);
            if record.grounds().worlds_differ {
                disagreements += 1;
                first_disagreement.get_or_insert_with(|| record.replay.clone());
            }
            let mut fails = false;
            for number in self.numbers.find(&record) {
                let expected = &cases[number.case].1.expected;
                verdicts[number.case].add(expected, &record);
                candidates.add(&record, number.within_case);
                fails |= expected.fails(&record);
            }
            if fails {
                failures.add(record);
            }
        }
        let mut results = Vec::new();
        let mut missing = 0;
        let mut incomplete = self.incomplete.clone();
        let planned = RunNumbers::planned(&self.plans);
        let mut so_far = BTreeMap::new();
        for (((scenario, case), verdict), planned) in cases.iter().zip(verdicts).zip(planned) {
            missing += planned - verdict.runs();
            let name = scenario.name_of(case);
            // A case that is not finished gets no verdict.
            if verdict.runs() == planned {
                results.push(verdict.result(&case.expected, name));
            } else {
                incomplete.insert(name.clone());
                let is_in_doubt = verdict.is_in_doubt();
                so_far.insert(
                    name.clone(),
                    (verdict.result_so_far(&case.expected, name), is_in_doubt),
                );
            }
        }
        results.extend(self.cases.iter().cloned());
        let planned = (missing > 0).then_some(self.runs.len() as u64 + missing);
        let mut report = summary.finish(results, planned);
        let mut final_standings = BTreeMap::new();
        for row in &mut report.rows {
            row.set_lacks_runs(incomplete.contains(&name_of(row)));
            if let Some((verdict, is_in_doubt)) = so_far.get(&name_of(row))
                && let Some(standing) = of_verdicts(row, &[verdict])
            {
                // The runs of other shards may make up for runs that merely tested nothing.
                let is_idle = standing == Standing::Inconclusive && !is_in_doubt;
                row.standing_so_far = Some(if is_idle { Standing::Neutral } else { standing });
                final_standings.insert(name_of(row), standing);
            }
        }
        report.timelines.clone_from(&self.timelines);
        if missing == 0 {
            self.drop_unused_timelines(&mut report);
        }
        let failures = failures.groups;
        let candidates = candidates.runs;
        Ok(MergedSummary {
            report,
            failures,
            disagreements,
            first_disagreement,
            candidates,
            final_standings,
        })
    }

    /// Drops the candidates of shards that the whole campaign does not show. Shards of earlier
    /// versions may lack a chosen run; then all stay, and figures show the nearest.
    fn drop_unused_timelines(&self, report: &mut Report) {
        let is_planned = |run: &RunIdentity| self.numbers.has(&run.case_name());
        let pictured = pictured_runs(report);
        if pictured.iter().all(|run| !is_planned(run) || report.timeline(run).is_some()) {
            report.timelines.retain(|told| !is_planned(&told.run) || pictured.contains(&told.run));
        }
    }

    /// Writes the plans, then the records in order.
    ///
    /// # Errors
    /// When they cannot be read or written.
    pub fn write(&self, file: &mut dyn Write) -> io::Result<()> {
        self.plans.iter().try_for_each(|plan| writeln!(file, "{}", plan.line()))?;
        let mut lines = Lines::of(self);
        self.runs.iter().try_for_each(|(_, at)| writeln!(file, "{}", lines.line(*at)?.trim()))
    }
}

/// Adds the plans of a file; whether it has one.
fn read_plans(path: &Path, plans: &mut Vec<CampaignPlan>) -> Result<bool, RecordsError> {
    let mut found = false;
    load::each_line(path, |_, line| {
        let Some(plan) = CampaignPlan::read(line).transpose()? else { return Ok(()) };
        found = true;
        if let Some(conflict) = plans.iter().find_map(|other| other.conflict(&plan)) {
            return Err(conflict.into());
        }
        if !plans.contains(&plan) {
            plans.push(plan);
        }
        Ok(())
    })?;
    Ok(found)
}

fn name_of(row: &Row) -> CaseName {
    let Row { scenario, case, strategy, .. } = row;
    CaseName { scenario: scenario.clone(), case: case.clone(), strategy: strategy.clone() }
}

fn outside(record: &Record) -> u64 {
    let mut hash = TraceHash::default();
    identity(record).hash(&mut hash);
    hash.finish() | OUTSIDE
}

/// Reads lines in any order.
struct Lines<'a> {
    files: &'a [PathBuf],
    starts: &'a [u64],
    open: BTreeMap<usize, BufReader<File>>,
}

impl Lines<'_> {
    fn of(merged: &MergedRecords) -> Lines<'_> {
        Lines { files: &merged.files, starts: &merged.starts, open: BTreeMap::new() }
    }

    /// The file of a line, and the line's offset in it.
    fn find(&self, at: u64) -> (usize, u64) {
        let file = self.starts.partition_point(|start| *start <= at) - 1;
        (file, at - self.starts[file])
    }

    fn line(&mut self, at: u64) -> io::Result<String> {
        let (number, offset) = self.find(at);
        if !self.open.contains_key(&number) {
            if self.open.len() >= OPEN_MAX {
                self.open.clear();
            }
            self.open.insert(number, BufReader::new(File::open(&self.files[number])?));
        }
        let file = self.open.get_mut(&number).expect("it was opened just now");
        // Unlike `seek`, this keeps the buffer where the next line is in it.
        let here = file.stream_position()?;
        file.seek_relative(offset as i64 - here as i64)?;
        let mut text = String::new();
        file.read_line(&mut text)?;
        Ok(text)
    }

    fn record(&mut self, at: u64) -> Result<Record, RecordsError> {
        let text = self.line(at).map_err(|error| LineError(error.to_string()));
        let record = text.and_then(|text| load::record(text.trim()));
        record.map_err(|error| RecordsError::Conflict(format!("{}: {error}", self.place(at))))
    }

    /// File and line number, for messages.
    fn place(&self, at: u64) -> String {
        let (file, wanted) = self.find(at);
        let mut line = 0;
        // The file was read before. If that fails now, the number is wrong and the name is right.
        let _ = load::each_line(&self.files[file], |offset, _| {
            line += u32::from(offset <= wanted);
            Ok(())
        });
        format!("{}:{line}", self.files[file].display())
    }
}
