//! The sender's steps, from a broken run to its archive.

use super::bare_record::bare_record;
use super::inventory::Inventory;
use super::machine::Machine;
use super::manifest::{
    DISKS_FOLDER, FILES_FOLDER, FORMAT_VERSION, MANIFEST_FILE, Manifest, RECORD_FILE, SCENARIO_FILE,
};
use super::readme::readme;
use super::redaction::{Omission, Redaction, Sharing};
use super::setup::{Replacement, Setup, with_archiving};
use super::supplies::Supplies;
use super::tarball;
use super::timeline::timeline;
use super::work_folder::WorkFolder;
use aftermath_core::check::write_json_lines;
use aftermath_core::computing::{CHARGES_FILE, EarlierCharges, Usage};
use aftermath_core::finding::{
    Access, Archiving, FILE_USES_FILE, FileUse, SURROUNDINGS_FILE, Surroundings,
};
use aftermath_core::seed::Seed;
use aftermath_core::workload::Recorded;
use aftermath_judge::plan::settled_service;
use aftermath_judge::record::{RunId, quote};
use aftermath_judge::signature::Signature;
use aftermath_record::files::jsonl;
use aftermath_record::record::Record;
use aftermath_record::words;
use aftermath_runner::subject::Subject;
use aftermath_runner::subject::recorded::RecordedSubject;
use aftermath_scenario::config::{Scenario, ServiceCase};
use aftermath_scenario::{ArchivedScenario, Heading, Secrets, load_file, write_archived};
use std::collections::BTreeMap;
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

/// A run of a deterministic cluster whose faults are written, and how to pack it.
pub struct Packing<'a> {
    pub scenario: &'a Scenario,
    pub case: &'a ServiceCase,
    pub id: RunId,
    pub archive: &'a Path,
    pub sharing: Sharing<'a>,
    pub aftermath_version: &'a str,
}

/// What the sender should know about an archive before sending it.
pub struct Packed {
    pub manifest: Manifest,
    /// The run that the archive has.
    pub record: Record,
    /// How much of the violation that was asked for it has, as the start of a sentence.
    pub repetition: String,
    /// The trace hash of the run that was asked for, which had the real secrets.
    pub original_hash: String,
    /// The files whose contents are in the archive, relative to `$HERE`.
    pub files: Vec<PathBuf>,
    /// The files that are left out, by their absolute paths.
    pub omissions: BTreeMap<PathBuf, Omission>,
    /// The places of the secrets that are too short or too common to be replaced.
    pub unreplaced: Vec<String>,
    /// The files of which it has only the name and the size.
    pub placeholders: Vec<PathBuf>,
}

#[derive(Debug, thiserror::Error)]
pub enum PackError {
    #[error("the run is {0}, so there is no finding to archive; name the seed of a broken run")]
    NotBroken(&'static str),
    #[error(
        "no archive was written, because the violation did not repeat from the archive's files: \
         {0}\nThe run may need a secret that was replaced (`--keep-secrets` keeps them), follow a \
         link out of $HERE, or depend on something that does not repeat"
    )]
    NotRepeated(String),
    #[error("{0}")]
    CannotRun(String),
    #[error("cannot write the archive: {0}")]
    Io(#[from] io::Error),
}

/// A run that could be made.
struct MadeRun {
    record: Record,
    recorded: Recorded,
    timeline: String,
}

/// Makes the run, makes it again from the files of the archive, and writes the archive.
pub fn pack(packing: &Packing) -> Result<Packed, PackError> {
    let work = WorkFolder::new()?;
    let footprint = work.make("footprint")?;
    let listing = Archiving { footprint: Some(footprint.clone()), ..Archiving::default() };
    let original = run(packing.scenario, packing.case, packing.id, listing);
    let MadeRun { record: original, recorded, .. } = original.map_err(PackError::CannotRun)?;
    let violation = Signature::of(&original);
    let violation = violation.ok_or(PackError::NotBroken(words::status(original.status)))?;

    let (mut surroundings, mut uses) = read_footprint(&footprint)?;
    let plain = write_scenario(packing, "", None);
    for file in &plain.files {
        uses.push(FileUse { path: surroundings.here.join(file), access: Access::Read });
    }
    let mut inventory = Inventory::of(&surroundings.here, &uses);
    let known = Secrets::of_case(&packing.case.config).unwrap_or_default();
    let redaction = Redaction::of(packing.sharing, known, &plain, &surroundings, &inventory)?;
    inventory.leave_out(redaction.files.keys());
    let secrets = redaction.secrets.as_ref();

    let top = work.make("archive")?;
    let ArchivedScenario { text, mut masked, .. } = write_scenario(packing, "", secrets);
    fs::write(top.join(SCENARIO_FILE), text)?;
    masked.extend(redaction.mask_variables(&mut surroundings));
    let masked_files = inventory.copy_to(&top, secrets)?;
    masked.extend(masked_files.iter().map(|file| format!("$HERE/{}", file.display())));
    let mut manifest = Manifest {
        format_version: FORMAT_VERSION,
        machine: Machine::this(packing.aftermath_version),
        surroundings,
        tools: inventory.tools()?,
        programs: inventory.programs(&top.join(FILES_FOLDER), false)?,
        other_files: inventory.other_files.iter().cloned().collect(),
        images: packing.case.config.service.hosts.images(),
        masked,
        left_out: redaction.left_out(),
        outcomes_in_turn: true,
    };

    let trial = Trial { packing, top: &top, usage: &recorded.usage, violation: &violation };
    let mut repeated = match trial.with_evidence(&manifest) {
        Err(PackError::NotRepeated(why)) if !manifest.left_out.is_empty() => {
            tracing::debug!(target: "aftermath", "the run needs what is left out: {why}");
            manifest.left_out.is_needed = true;
            manifest.programs = inventory.programs(&top.join(FILES_FOLDER), true)?;
            trial.without_evidence(&manifest)?
        }
        repeated => repeated?,
    };
    let shown = Signature::of(&repeated.record).expect("the trial is broken");
    let name = quote(&packing.archive.file_name().unwrap_or_default().to_string_lossy());
    repeated.record.replay = format!("aftermath replay {name}");
    // The reason of the first run may quote a file that is left out.
    let about = repeated.record.reasons.first().map_or("", String::as_str);
    fs::write(top.join(SCENARIO_FILE), write_scenario(packing, about, secrets).text)?;
    let files = [
        ("README.md", readme(&name, &manifest, &repeated.record)),
        (RECORD_FILE, jsonl(std::slice::from_ref(&repeated.record))),
        ("history.jsonl", write_json_lines(&repeated.recorded.history)),
        ("timeline.log", repeated.timeline),
    ];
    for (name, text) in files {
        // A program may have read a known secret from an image or an installation.
        let mut bytes = text.into_bytes();
        if let Some(secrets) = secrets {
            secrets.replace_in_file(&mut bytes);
        }
        fs::write(top.join(name), bytes)?;
    }
    for (name, json) in repeated.recorded.logs.iter().filter(|(name, _)| name == CHARGES_FILE) {
        fs::write(top.join(name), json)?;
    }
    let json = serde_json::to_string_pretty(&manifest).map_err(io::Error::from)?;
    fs::write(top.join(MANIFEST_FILE), json + "\n")?;
    write_whole_archive(&top, packing.archive)?;

    Ok(Packed {
        manifest,
        record: repeated.record,
        repetition: violation.describe_repetition(&shown),
        original_hash: original.trace_hash,
        files: inventory.read.iter().cloned().collect(),
        omissions: redaction.files,
        unreplaced: redaction.unreplaced,
        placeholders: inventory.looked_at.iter().cloned().collect(),
    })
}

fn run(
    scenario: &Scenario,
    case: &ServiceCase,
    id: RunId,
    archiving: Archiving,
) -> Result<MadeRun, String> {
    let case = with_archiving(case, &scenario.registry, archiving);
    let subject = RecordedSubject::of(scenario, &case).expect("real runs are recorded");
    subject.preflight(id).map_err(|why| why.to_string())?;
    let run = subject.run_with_history(id, None);
    if let Some(why) = run.obstacle() {
        let noun = case.config.cluster().map_or("cluster", |spec| spec.noun());
        return Err(format!("the {noun} could not be run: {}", subject.secrets().mask(&why)));
    }
    let recorded = run.result.map_err(|why| why.to_string())?;
    let timeline = timeline(&subject.plan(id), &recorded);
    Ok(MadeRun { record: run.record, recorded, timeline })
}

/// The sender's run of the archive that is being written in the folder `top`.
struct Trial<'a> {
    packing: &'a Packing<'a>,
    top: &'a Path,
    /// The CPU times and the violation of the run that was asked for.
    usage: &'a Usage,
    violation: &'a Signature,
}

impl Trial<'_> {
    /// A run that sees nothing that is left out, so that its logs and disks can be sent.
    fn with_evidence(&self, manifest: &Manifest) -> Result<MadeRun, PackError> {
        let disks = self.top.join(DISKS_FOLDER);
        fs::create_dir(&disks)?;
        let made = self.run(manifest, &Supplies::default(), Some(disks))?;
        // Copying disks makes an application's outputs be polled once more. The receiver copies none.
        if self.packing.case.config.application().is_some() {
            return self.run(manifest, &Supplies::default(), None);
        }
        Ok(made)
    }

    /// A run that is supplied with all that is left out. Only its violation and its hash can be sent.
    fn without_evidence(&self, manifest: &Manifest) -> Result<MadeRun, PackError> {
        fs::remove_dir_all(self.top.join(DISKS_FOLDER))?;
        let all = Replacement { name: ".".into(), local: manifest.surroundings.here.clone() };
        let supplies = Supplies::find(manifest, &[all]).map_err(PackError::CannotRun)?;
        let MadeRun { record, mut recorded, .. } = self.run(manifest, &supplies, None)?;
        recorded.history.clear();
        Ok(MadeRun { record: bare_record(&record), recorded, timeline: String::new() })
    }

    /// Runs a copy of the archive as the receiver will. The disks of its nodes are copied to `disks`.
    fn run(
        &self,
        manifest: &Manifest,
        supplies: &Supplies,
        disks: Option<PathBuf>,
    ) -> Result<MadeRun, PackError> {
        let copy = supplies.copy_of(self.top)?;
        let scenario = load_file(&copy.path().join(SCENARIO_FILE), &self.packing.scenario.registry);
        let mut scenario = scenario.map_err(|errors| PackError::NotRepeated(errors.to_string()))?;
        scenario.services[0].config.charges = EarlierCharges::of_run(self.usage).into();
        let setup = Setup::new(manifest, copy.path(), &[]).map_err(PackError::NotRepeated)?;
        let origin = Some(setup.origin(supplies.variables()));
        let archiving = Archiving { disks, origin, ..Archiving::default() };
        let id = RunId { seed: self.packing.id.seed, stratum: None };
        let made = run(&scenario, &scenario.services[0], id, archiving);
        let made = made.map_err(PackError::NotRepeated)?;
        if Signature::of(&made.record).is_some_and(|shown| self.violation.is_shown_by(&shown)) {
            return Ok(made);
        }
        let reasons: String = made.record.reasons.iter().map(|why| format!("; {why}")).collect();
        let status = words::status(made.record.status);
        Err(PackError::NotRepeated(format!("that run is {status}{reasons}")))
    }
}

fn read_footprint(folder: &Path) -> io::Result<(Surroundings, Vec<FileUse>)> {
    let surroundings = serde_json::from_slice(&fs::read(folder.join(SURROUNDINGS_FILE))?)?;
    let lines = fs::read_to_string(folder.join(FILE_USES_FILE))?;
    let uses = lines.lines().map(serde_json::from_str).collect::<Result<_, _>>()?;
    Ok((surroundings, uses))
}

fn write_scenario(packing: &Packing, about: &str, secrets: Option<&Secrets>) -> ArchivedScenario {
    let RunId { seed, stratum } = packing.id;
    let mut config = packing.case.config.clone();
    config.faults = settled_service(&config, Seed(seed), stratum.unwrap_or(0));
    let heading = Heading {
        about,
        seeds: seed..seed.saturating_add(1),
        expect: &packing.case.expect,
        directory: Path::new(FILES_FOLDER),
    };
    write_archived(&packing.scenario.name, &heading, &config, secrets)
}

/// Writes under another name first, so that no half of an archive is ever sent.
fn write_whole_archive(folder: &Path, archive: &Path) -> io::Result<()> {
    let mut draft = archive.as_os_str().to_owned();
    draft.push(format!(".{}.tmp", std::process::id()));
    let written = tarball::write(folder, draft.as_ref()).and_then(|()| fs::rename(&draft, archive));
    if written.is_err() {
        let _ = fs::remove_file(&draft);
    }
    written
}
