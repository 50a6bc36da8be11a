//! `--archive`: writes the archive of a finding, and tells the sender what it gives away.

use super::args::{Format, WriteArchive};
use super::exit::Exit;
use super::folder::Folder;
use super::output::{Output, UsageError, complain, harmless, wrong};
use super::selection::load;
use crate::finding::{Omission, PackError, Packed, Packing, Sharing, is_packed_finding, pack};
use aftermath_core::Registry;
use aftermath_judge::record::{RunId, quote};
use aftermath_record::words::plural;
use aftermath_runner::subject::generated::of_seed;
use aftermath_runner::subject::references::ReferenceCache;
use aftermath_scenario::config::{AnyCase, Scenario, ServiceCase};
use std::path::{Path, PathBuf};

/// The files outside the archive that are named. An installation can have thousands.
const OTHER_FILES_MAX: usize = 5;

/// Checks before any run that a case can be archived under this name.
pub fn check<'a>(case: AnyCase<'a>, file: &Path) -> Result<&'a ServiceCase, UsageError> {
    let (AnyCase::Service(service), Some(spec)) = (case, case.cluster()) else {
        return Err(wrong(
            "--archive is for clusters, which have [[nodes]]; send this scenario and its seed",
        ));
    };
    if !spec.deterministic {
        return Err(wrong(
            "--archive needs a run that repeats; add --deterministic, or send the folder of the \
             run in real time, which has its history and logs",
        ));
    }
    if spec.folder.join(".").canonicalize().is_ok_and(|here| here.parent().is_none()) {
        return Err(wrong("--archive would pack the system's files; move the scenario out of /"));
    }
    let name = file.to_string_lossy();
    if file.is_dir() || !(name.ends_with(".tar.gz") || name.ends_with(".tgz")) {
        return Err(wrong(format!("--archive {name}: name a file that ends in .tar.gz")));
    }
    if file.metadata().is_ok_and(|it| it.len() > 0) && !is_packed_finding(file) {
        return Err(wrong(format!(
            "--archive would replace {name}, which aftermath did not write; choose another name, or move it"
        )));
    }
    Ok(service)
}

/// Writes the archive of one run, if the options ask for one.
pub fn write(
    options: &WriteArchive,
    format: Format,
    scenario: &Scenario,
    case: AnyCase,
    id: RunId,
    aftermath_version: &str,
) -> Result<Exit, UsageError> {
    let Some(archive) = &options.file else { return Ok(Exit::Held) };
    let case = &of_seed(scenario, check(case, archive)?, id.seed, &ReferenceCache::default());
    let _folder = Folder::of_file(archive)?;
    let keeps_secrets = options.keep_secrets;
    let sharing = Sharing { shares: &options.shares, keeps_secrets };
    match pack(&Packing { scenario, case, id, archive, sharing, aftermath_version }) {
        Ok(packed) => {
            let mut output = Output::in_format(format);
            output.tell(&harmless(&summary(&packed, archive, keeps_secrets)));
            Ok(output.exit(Exit::Held))
        }
        Err(error @ (PackError::NotBroken(_) | PackError::NotRepeated(_))) => {
            complain(&format!("{error}\n"));
            Ok(Exit::Inconclusive)
        }
        Err(error @ (PackError::CannotRun(_) | PackError::Io(_))) => Err(wrong(error)),
    }
}

/// The same for the only run of the scenario that `shrink` has written.
pub fn write_shrunk(
    options: &WriteArchive,
    format: Format,
    path: &Path,
    registry: &Registry,
    aftermath_version: &str,
) -> Result<Exit, UsageError> {
    let scenario = &load(&[path.to_path_buf()], &[], registry)?[0];
    let case = scenario.every_case().next().expect("a scenario has a case");
    let id = RunId { seed: scenario.seeds.start, stratum: None };
    write(options, format, scenario, case, id, aftermath_version)
}

fn summary(packed: &Packed, archive: &Path, keeps_secrets: bool) -> String {
    let Packed { manifest, record, .. } = packed;
    let kilobytes = archive.metadata().map_or(0, |file| file.len().div_ceil(1_000));
    let mut text = format!("written: {} ({kilobytes} kB)\n", archive.display());
    text.extend(record.reasons.first().map(|reason| format!("  {reason}\n")));
    let is_installed = |file: &&PathBuf| {
        let mut folders = manifest.tools.iter().flat_map(|tools| [&tools.path, &tools.real_path]);
        folders.any(|folder| file.starts_with(folder))
    };
    let others = manifest.other_files.iter().filter(|file| !packed.omissions.contains_key(*file));
    let others: Vec<&PathBuf> = others.filter(|file| !is_installed(file)).collect();
    let is_needed = manifest.left_out.is_needed;
    let is_whole = !is_needed && others.is_empty();
    let source = if is_whole { "the archive's own files" } else { "the archive and your files" };
    let trace = if record.trace_hash == packed.original_hash { "the same" } else { "another" };
    text += &format!(
        "  {} from {source}, with {trace} trace hash {}.\n",
        packed.repetition, record.trace_hash
    );

    if record.trace_hash != packed.original_hash && !manifest.masked.is_empty() {
        text += "  The hash covers all packets, so a replaced secret changes it.\n";
    }

    text += if is_needed {
        "\nBesides the scenario, it holds:\n"
    } else {
        "\nBesides the scenario, the logs, the history and the disks of the nodes, it holds:\n"
    };
    let variables = manifest.surroundings.variables.iter();
    let variables = variables.filter(|(name, _)| !manifest.left_out.variables.contains(name));
    let variables: Vec<String> = variables.map(|(name, value)| format!("{name}={value}")).collect();
    text += &section("the files", &names(&packed.files));
    text += &section("only the name and size of", &names(&packed.placeholders));
    text += &section("the variables", &variables);
    text += &format!(
        "  the path {}, the models of your CPU and kernel, and the paths and checksums of {}\n",
        manifest.surroundings.here.display(),
        plural(manifest.programs.len() as u64, "program file")
    );

    let tools = manifest.tools.iter().map(|tools| manifest.shown(&tools.path));
    let named = others.iter().take(OTHER_FILES_MAX).map(|file| manifest.shown(file));
    let mut left_out: Vec<String> = tools.chain(named).collect();
    if others.len() > OTHER_FILES_MAX {
        left_out.push(format!("and {} more", others.len() - OTHER_FILES_MAX));
    }
    text += &section("but not these, which the receiver needs too", &left_out);

    text += &omissions(packed, archive);
    text.push('\n');
    if keeps_secrets {
        text += "Its secrets were NOT replaced.\n";
    } else if manifest.masked.is_empty() {
        text += "No secret was replaced.\n";
    } else {
        text += &format!("Secrets were replaced by `x` in {}.\n", manifest.masked.join(", "));
    }
    for place in &packed.unreplaced {
        text += &format!("warning: {place} has a short or common secret, which was NOT replaced\n");
    }
    text + &format!(
        "A shared file may have a secret that was not recognised. To look through them:\n  tar -xf {}\n",
        quote(&archive.to_string_lossy())
    )
}

/// What the archive leaves out, and what the sender and the receiver can do about it.
fn omissions(Packed { manifest, omissions, .. }: &Packed, archive: &Path) -> String {
    if manifest.left_out.is_empty() {
        return String::new();
    }
    // The sender can give these paths to --share as they stand.
    let current = std::env::current_dir().unwrap_or_default();
    let (own, outside): (Vec<_>, Vec<_>) =
        omissions.iter().partition(|(file, _)| file.starts_with(&manifest.surroundings.here));
    let files = |why: Omission| {
        let files = own.iter().filter(|(_, own)| **own == why).map(|(file, _)| file);
        Vec::from_iter(
            files.map(|it| it.strip_prefix(&current).unwrap_or(it).display().to_string()),
        )
    };
    let variables = Vec::from_iter(manifest.left_out.variables.iter().map(|it| format!("${it}")));
    let mut text = "\nIt leaves out:\n".to_string();
    text += &section(
        "files that Git lacks or has in another version (--share PATH copies one)",
        &files(Omission::NotShared),
    );
    text += &section(
        "private keys (--share PATH with --keep-secrets copies one)",
        &files(Omission::PrivateKey),
    );
    text += &section("files that are too large", &files(Omission::TooLarge));
    text += &section(
        "files outside the scenario's folder (with --share PATH, the logs and disks may show what \
         one contains)",
        &Vec::from_iter(outside.iter().map(|(file, _)| file.display().to_string())),
    );
    text += &section("variables (--share '$NAME' copies one)", &variables);
    if !manifest.left_out.is_needed {
        return text
            + "The violation repeats without them. A replay takes a file with --use NAME=PATH.\n";
    }
    let folder = (!own.is_empty()).then(|| " --use .=FOLDER".to_string());
    let names = outside.iter().take(OTHER_FILES_MAX).filter_map(|(file, _)| file.file_name());
    let files = names.map(|name| format!(" --use {}=PATH", quote(&name.to_string_lossy())));
    text + &format!(
        "The run needs some of them, so the archive has NO logs, history or disks, which\n\
         could show their contents. Share what you can. The receiver must set the\n\
         variables, and say where the files are:\n  aftermath replay {}{}\n",
        quote(&archive.file_name().unwrap_or_default().to_string_lossy()),
        String::from_iter(folder.into_iter().chain(files))
    )
}

fn names(files: &[PathBuf]) -> Vec<String> {
    files.iter().map(|file| file.display().to_string()).collect()
}

fn section(title: &str, items: &[String]) -> String {
    if items.is_empty() {
        return String::new();
    }
    format!("  {title}:\n    {}\n", items.join("\n    "))
}
