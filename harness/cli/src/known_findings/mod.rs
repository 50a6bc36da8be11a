//! The baseline of a sweep: the findings that the user has accepted.
//!
//! Which runs form one finding depends on which runs were made. So each run is accepted by itself, by
//! its [`Symptom`], and a shard or a sweep under a limit judges it as the whole sweep would.

mod entry;
mod file;

use aftermath_record::files::write_whole;
use aftermath_record::program_steps::KnownAs;
use aftermath_record::record::Record;
use aftermath_record::summary::findings::Finding;
use aftermath_record::summary::symptom::Symptom;
use aftermath_record::summary::{Report, Row};
use aftermath_tables::files;
use entry::KnownFinding;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use toml_edit::DocumentMut;

pub struct KnownFindings {
    path: PathBuf,
    document: DocumentMut,
    findings: Vec<KnownFinding>,
    /// The indices of the findings that have a symptom at each place, for any fault and case.
    by_place: BTreeMap<String, Vec<usize>>,
    /// The options that choose the runs of this sweep.
    options: String,
}

/// The names of the findings that `--bless` has changed.
#[derive(Default)]
pub struct BlessedFindings {
    pub added: Vec<String>,
    pub worse: Vec<String>,
    pub removed: Vec<String>,
}

impl KnownFindings {
    /// Reads a baseline for a sweep with these options.
    pub fn read(
        path: &Path,
        options: String,
        may_be_missing: bool,
    ) -> Result<KnownFindings, String> {
        let located = |why: &str| format!("{}: {}", path.display(), why.trim_end());
        let mut text = String::new();
        if path.try_exists().map_err(|error| located(&error.to_string()))? {
            let bytes = files::bytes(path, file::BYTES_MAX)
                .map_err(|why| located(&format!("{why}; name a baseline that --bless wrote")))?;
            text = String::from_utf8(bytes).map_err(|_| located("save it as UTF-8"))?;
        } else if !may_be_missing {
            return Err(located("there is no such baseline; add --bless to write it"));
        }
        if text.trim().is_empty() {
            text = file::EMPTY.to_string();
        }
        let (document, findings) = file::parse(&text).map_err(|why| located(&why))?;
        let by_place = by_place(&findings);
        Ok(KnownFindings { path: path.to_path_buf(), document, findings, by_place, options })
    }

    /// Notes in a record what the baseline says about its run.
    pub fn mark(&self, record: &mut Record) {
        let is_own = |it: &&KnownFinding| it.is_of(&record.run.scenario, &record.run.case);
        let known = Symptom::of(record).filter(|_| Symptom::is_evidence(record)).and_then(|seen| {
            let near = self.by_place.get(&seen.place)?.iter().map(|index| &self.findings[*index]);
            let at_place =
                near.filter(is_own).filter(|finding| finding.at_place_of(&seen).is_some());
            let finding = at_place.min_by_key(|finding| !finding.accepts(&seen))?;
            let is_worse = !finding.accepts(&seen);
            Some(KnownAs { name: finding.name.clone(), reason: finding.reason.clone(), is_worse })
        });
        let Some(history) = &mut record.history else { return };
        history.steps.known = known;
        if let Some(plan) = &mut history.steps.sweep {
            let own = self.findings.iter().filter(is_own);
            let expected = own.filter(|finding| finding.options == self.options);
            plan.known_findings = expected.map(|finding| finding.name.clone()).collect();
        }
    }

    /// Accepts the findings of these records, writes the file, and marks them anew. Only a whole sweep
    /// removes anything, and only what a sweep with its options has found.
    pub fn bless(&mut self, records: &mut [Record]) -> Result<BlessedFindings, String> {
        records.iter_mut().for_each(|record| self.mark(record));
        let mut blessed = BlessedFindings::default();
        for row in &Report::of(records, &[]).rows {
            let Some(table) = row.step_table() else { continue };
            let mut findings = table.findings();
            findings.retain(|finding| Symptom::is_evidence(&finding.example.record));
            let is_whole = table.has_tried_everything();
            for known in &mut self.findings {
                if is_whole
                    && known.is_of(&row.scenario, &row.case)
                    && known.options == self.options
                {
                    known.symptoms.clear();
                }
            }
            for finding in &findings {
                self.add(row, finding);
                match finding.example.known() {
                    None => blessed.added.push(finding.name()),
                    Some(known) if known.is_worse => blessed.worse.push(finding.name()),
                    Some(_) => {}
                }
            }
        }
        let fixed = self.findings.extract_if(.., |finding| finding.symptoms.is_empty());
        blessed.removed.extend(fixed.map(|finding| finding.name));
        self.by_place = by_place(&self.findings);
        file::update(&mut self.document, &self.findings);
        let text = self.document.to_string();
        if text.len() as u64 > file::BYTES_MAX {
            return Err(format!(
                "{} was not written, because it would be larger than {} MiB\nGive each scenario a \
                 baseline of its own.",
                self.path.display(),
                file::BYTES_MAX >> 20
            ));
        }
        // A link to the baseline must stay a link.
        let target = self.path.canonicalize().unwrap_or(self.path.clone());
        write_whole(&target, &text)
            .map_err(|error| format!("cannot write {}: {error}", self.path.display()))?;
        records.iter_mut().for_each(|record| self.mark(record));
        Ok(blessed)
    }

    fn add(&mut self, row: &Row, finding: &Finding) {
        let name = finding.name();
        let is_same =
            |known: &KnownFinding| known.name == name && known.is_of(&row.scenario, &row.case);
        let index = self.findings.iter().position(is_same).unwrap_or(self.findings.len());
        if index == self.findings.len() {
            self.findings.push(KnownFinding {
                name,
                reason: String::new(),
                scenario: row.scenario.clone(),
                case: row.case.clone(),
                options: self.options.clone(),
                symptoms: Vec::new(),
            });
        }
        for symptom in finding.symptoms() {
            self.findings[index].add(symptom);
        }
    }
}

fn by_place(findings: &[KnownFinding]) -> BTreeMap<String, Vec<usize>> {
    let mut by_place: BTreeMap<String, Vec<usize>> = BTreeMap::new();
    for (index, finding) in findings.iter().enumerate() {
        for symptom in &finding.symptoms {
            let indices = by_place.entry(symptom.place.clone()).or_default();
            if indices.last() != Some(&index) {
                indices.push(index);
            }
        }
    }
    by_place
}

#[cfg(all(test, unix))]
mod tests {
    use super::*;

    #[test]
    fn a_file_without_end_is_refused() {
        let read = KnownFindings::read(Path::new("/dev/zero"), String::new(), true);
        assert!(read.is_err_and(|why| why.starts_with("/dev/zero: it is larger than 4 MiB")));
    }
}
