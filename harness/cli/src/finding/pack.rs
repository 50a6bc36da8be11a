//! The sender's steps, from a broken run to its archive.

use super::inventory::Inventory;
use super::machine::Machine;
use super::manifest::{
    DISKS_FOLDER, FILES_FOLDER, FORMAT_VERSION, MANIFEST_FILE, Manifest, RECORD_FILE, SCENARIO_FILE,
};
use super::readme::readme;
use super::setup::{Setup, with_archiving};
use super::tarball;
use super::timeline::timeline;
use aftermath_core::check::write_json_lines;
use aftermath_core::computing::{CHARGES_FILE, EarlierCharges, Usage};
use aftermath_core::finding::{
    Access, Archiving, FILE_USES_FILE, FileUse, SURROUNDINGS_FILE, Surroundings,
};
use aftermath_core::seed::Seed;
use aftermath_core::workload::Recorded;
use aftermath_record::files::jsonl;
use aftermath_record::record::Record;
use aftermath_record::words;
use aftermath_runner::judge::record::{RunId, quote};
use aftermath_runner::judge::signature::Signature;
use aftermath_runner::plan::settled_service;
use aftermath_runner::subject::Subject;
use aftermath_runner::subject::recorded::RecordedSubject;
use aftermath_scenario::config::{Scenario, ServiceCase};
use aftermath_scenario::{ArchivedScenario, Heading, Secrets, load_file, write_archived};
use std::fs;
use std::io;
use std::path::{Path, PathBuf};

/// The end of the first line of a private key in the PEM format.
const PRIVATE_KEY: &str = "PRIVATE KEY-----";

/// A run of a deterministic cluster whose faults are written, and how to pack it.
pub struct Packing<'a> {
    pub scenario: &'a Scenario,
    pub case: &'a ServiceCase,
    pub id: RunId,
    pub archive: &'a Path,
    pub keeps_secrets: bool,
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
    /// The files and settings that have a private key, for which there is no stand-in.
    pub private_keys: Vec<PathBuf>,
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

/// What the search for secrets has found.
#[derive(Default)]
struct Found {
    secrets: Secrets,
    unreplaced: Vec<String>,
    private_keys: Vec<PathBuf>,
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
    let plain = write_scenario(packing, &original, None);
    for file in &plain.files {
        uses.push(FileUse { path: surroundings.here.join(file), access: Access::Read });
    }
    let inventory = Inventory::of(&surroundings.here, &uses);
    let found = find_secrets(packing, &plain, &surroundings, &inventory)?;
    let secrets = (!packing.keeps_secrets).then_some(&found.secrets);
    let ArchivedScenario { text, mut masked, .. } = write_scenario(packing, &original, secrets);
    masked
        .extend(secrets.into_iter().flat_map(|secrets| mask_variables(secrets, &mut surroundings)));

    // A run may write into `$HERE`, so the trial gets a copy of its own.
    let top = work.make("archive")?;
    let trial = work.make("trial")?;
    inventory.copy_to(&trial.join(FILES_FOLDER), secrets)?;
    let masked_files = inventory.copy_to(&top.join(FILES_FOLDER), secrets)?;
    masked.extend(masked_files.iter().map(|file| format!("$HERE/{}", file.display())));
    for folder in [&top, &trial] {
        fs::write(folder.join(SCENARIO_FILE), &text)?;
    }
    let manifest = Manifest {
        format_version: FORMAT_VERSION,
        machine: Machine::this(packing.aftermath_version),
        surroundings,
        tools: inventory.tools()?,
        programs: inventory.programs(&top.join(FILES_FOLDER))?,
        other_files: inventory.other_files.iter().cloned().collect(),
        images: packing.case.config.service.hosts.images(),
        masked,
        outcomes_in_turn: true,
    };

    let disks = top.join(DISKS_FOLDER);
    fs::create_dir(&disks)?;
    let run_trial = |disks| {
        let made = run_trial(packing, &manifest, (&trial, disks), &recorded.usage, &violation);
        made.map_err(PackError::NotRepeated)
    };
    let mut repeated = run_trial(Some(disks))?;
    // Copying disks makes an application's outputs be polled once more. The receiver copies none.
    if packing.case.config.application().is_some() {
        repeated = run_trial(None)?;
    }
    let shown = Signature::of(&repeated.record).expect("the trial is broken");
    let name = quote(&packing.archive.file_name().unwrap_or_default().to_string_lossy());
    repeated.record.replay = format!("aftermath replay {name}");
    let files = [
        ("README.md", readme(&name, &manifest, &repeated.record)),
        (RECORD_FILE, jsonl(std::slice::from_ref(&repeated.record))),
        ("history.jsonl", write_json_lines(&repeated.recorded.history)),
        ("timeline.log", repeated.timeline),
    ];
    for (name, text) in files {
        // A program may have read a known secret from a file outside the archive.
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
        private_keys: found.private_keys,
        unreplaced: found.unreplaced,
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

/// Runs the scenario in `folder` as the receiver will, and copies the disks of its nodes if they
/// have a folder.
fn run_trial(
    packing: &Packing,
    manifest: &Manifest,
    (folder, disks): (&Path, Option<PathBuf>),
    original: &Usage,
    violation: &Signature,
) -> Result<MadeRun, String> {
    let scenario = load_file(&folder.join(SCENARIO_FILE), &packing.scenario.registry);
    let mut scenario = scenario.map_err(|errors| errors.to_string())?;
    scenario.services[0].config.charges = EarlierCharges::of_run(original).into();
    let origin = Setup::new(manifest, folder, &[])?.origin();
    let archiving = Archiving { disks, origin: Some(origin), ..Archiving::default() };
    let id = RunId { seed: packing.id.seed, stratum: None };
    let trial = run(&scenario, &scenario.services[0], id, archiving)?;
    if Signature::of(&trial.record).is_some_and(|shown| violation.is_shown_by(&shown)) {
        return Ok(trial);
    }
    let reasons: String = trial.record.reasons.iter().map(|why| format!("; {why}")).collect();
    Err(format!("that run is {}{reasons}", words::status(trial.record.status)))
}

fn read_footprint(folder: &Path) -> io::Result<(Surroundings, Vec<FileUse>)> {
    let surroundings = serde_json::from_slice(&fs::read(folder.join(SURROUNDINGS_FILE))?)?;
    let lines = fs::read_to_string(folder.join(FILE_USES_FILE))?;
    let uses = lines.lines().map(serde_json::from_str).collect::<Result<_, _>>()?;
    Ok((surroundings, uses))
}

fn write_scenario(packing: &Packing, run: &Record, secrets: Option<&Secrets>) -> ArchivedScenario {
    let RunId { seed, stratum } = packing.id;
    let mut config = packing.case.config.clone();
    config.faults = settled_service(&config, Seed(seed), stratum.unwrap_or(0));
    let heading = Heading {
        about: run.reasons.first().map_or("", String::as_str),
        seeds: seed..seed.saturating_add(1),
        expect: &packing.case.expect,
        directory: Path::new(FILES_FOLDER),
    };
    write_archived(&packing.scenario.name, &heading, &config, secrets)
}

fn find_secrets(
    packing: &Packing,
    scenario: &ArchivedScenario,
    surroundings: &Surroundings,
    inventory: &Inventory,
) -> io::Result<Found> {
    let secrets = Secrets::of_case(&packing.case.config).unwrap_or_default();
    let mut found = Found { secrets, ..Found::default() };
    for (name, value) in &surroundings.variables {
        found.secrets.add_variable(name, value);
    }
    let strings = scenario.strings.iter().map(|(path, text)| (path, text));
    for (path, text) in strings.chain(&surroundings.variables) {
        for name in found.secrets.add_script(text) {
            found.unreplaced.push(format!("`{name}` in {path}"));
        }
        if text.contains(PRIVATE_KEY) {
            found.private_keys.push(path.into());
        }
    }
    for (file, bytes) in inventory.searched() {
        let bytes = bytes?;
        for name in found.secrets.add_file(file, &bytes) {
            found.unreplaced.push(format!("`{name}` in $HERE/{}", file.display()));
        }
        if String::from_utf8_lossy(&bytes).contains(PRIVATE_KEY) {
            found.private_keys.push(file.clone());
        }
    }
    Ok(found)
}

/// Puts stand-ins into the inherited variables, and returns the names of those that have changed.
fn mask_variables(secrets: &Secrets, surroundings: &mut Surroundings) -> Vec<String> {
    let mut masked = Vec::new();
    for (name, value) in &mut surroundings.variables {
        let replaced = secrets.replace_in_variable(name, value);
        if replaced != *value {
            *value = replaced;
            masked.push(format!("${name}"));
        }
    }
    masked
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

/// A temporary folder that only this user can read. It is removed when it is dropped.
struct WorkFolder(PathBuf);

impl WorkFolder {
    fn new() -> io::Result<WorkFolder> {
        let mut builder = fs::DirBuilder::new();
        #[cfg(unix)]
        std::os::unix::fs::DirBuilderExt::mode(&mut builder, 0o700);
        let parent = std::env::temp_dir().canonicalize()?;
        for number in 0.. {
            let folder = parent.join(format!("aftermath-finding-{}-{number}", std::process::id()));
            match builder.create(&folder) {
                Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {}
                made => return made.map(|()| WorkFolder(folder)),
            }
        }
        unreachable!("a number is free")
    }

    fn make(&self, name: &str) -> io::Result<PathBuf> {
        let folder = self.0.join(name);
        fs::create_dir(&folder).map(|()| folder)
    }
}

impl Drop for WorkFolder {
    fn drop(&mut self) {
        let _ = fs::remove_dir_all(&self.0);
    }
}
