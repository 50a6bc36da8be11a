//! `aftermath init`: writes the files of a template, and overwrites nothing.

use super::args::InitArgs;
use super::exit::Exit;
use super::output::{UsageError, harmless, print_all, wrong};
use aftermath_import::{ConfigFile, ENGINES, Engine, Translated, compose, running_job};
use aftermath_judge::record::path_word;
use aftermath_tables::diagnostic::nearest;
use std::fs::{self, File};
use std::io::{self, Write};
use std::path::{Path, PathBuf};

/// A runnable example that `init` can write.
#[derive(Clone, Copy, Debug)]
pub struct Template {
    /// Its name on the command line.
    pub name: &'static str,
    /// One line for `--help`.
    pub summary: &'static str,
    /// Relative paths and their contents.
    ///
    /// In `Cargo.toml`, `{{aftermath-net}}`, `{{aftermath-sim}}` and `{{aftermath-test}}` become
    /// the `path` or `git` key of that package. A leading `#:schema` line is dropped, because no
    /// schema is written.
    pub files: &'static [(&'static str, &'static str)],
    /// The command that runs the example in its folder.
    pub command: &'static str,
    /// What to try after that command.
    pub next_step: &'static str,
}

/// The templates of a program.
#[derive(Clone, Copy, Debug, Default)]
pub struct Templates {
    /// The first is the default. Without any, the program has no `init` command.
    pub all: &'static [Template],
    /// The checkout that the program was built from: the default of `--source`, while it exists.
    pub checkout: Option<&'static str>,
}

/// The template that can be made from a Compose file.
const APPLICATION: &str = "app";

const MANIFEST: &str = "Cargo.toml";

/// The placeholder of each package that a template can depend on, and its folder in a checkout.
const PACKAGES: [(&str, &str); 2] =
    [("{{aftermath-net}}", "harness/net"), ("{{aftermath-sim}}", "harness/sim")];

/// The placeholder of the package at the top of a checkout.
const TOP_PACKAGE: &str = "{{aftermath-test}}";

/// Cargo rejects a crate that lies inside a workspace without being a member, unless it has this.
const OWN_WORKSPACE: &str = "
# Keeps this crate out of the enclosing workspace. Remove it to make the crate a member.
[workspace]
";

/// Writes a template, and prints its files and the command that runs it.
pub fn init(args: &InitArgs, templates: &Templates) -> Result<Exit, UsageError> {
    let printed = match templates.engines().find(|it| args.template.as_deref() == Some(it.name)) {
        Some(engine) => write_translation(args, engine)?,
        None if args.template.as_deref() == Some(APPLICATION) && !args.from.is_empty() => {
            write_compose(args).map_err(|message| wrong(harmless(&message)))?
        }
        None => write_template(args, templates).map_err(|message| wrong(harmless(&message)))?,
    };
    Ok(print_all(&harmless(&printed)))
}

fn write_compose(args: &InitArgs) -> Result<String, String> {
    let flags = [
        ("--source", args.source.is_some()),
        ("--job", args.job.is_some()),
        ("--save", args.save.is_some()),
    ];
    if let Some((flag, _)) = flags.iter().find(|(_, is_given)| *is_given) {
        return Err(format!("{flag} does not apply to a Compose file; omit it"));
    }
    let out = args.out.clone().unwrap_or_default();
    let imported = compose::import(&args.from, &out)?;
    let name = format!("{}.toml", imported.name);
    let files = [(out.join(&name), imported.scenario)];
    reject_conflicts(&files, "app --from FILE")?;
    create_all(&files)?;
    Ok(format!(
        "created {}\n\n{}\nWrite your input at the top of the scenario, where it says EDIT.\n{}  \
         aftermath sweep {name}\n",
        files[0].0.display(),
        imported.account,
        how_to_run(args)
    ))
}

fn write_translation(args: &InitArgs, engine: &Engine) -> Result<String, UsageError> {
    if args.source.is_some() {
        return Err(wrong(format!("the template `{}` has no crate; omit --source", engine.name)));
    }
    if args.from.len() > 1 {
        return Err(wrong(format!("the template `{}` takes --from only once", engine.name)));
    }
    let from = args.from.first().map(PathBuf::as_path);
    let is_url = from.is_some_and(running_job::is_url);
    if let Some(from) = from.filter(|from| engine.name == "flink" && (is_url || from.is_dir())) {
        return write_import(args, engine, from);
    }
    if is_url {
        return Err(wrong(format!("the template `{}` reads a file, and no URL", engine.name)));
    }
    if args.save.is_some() {
        return Err(wrong("--save is for a running job: write `init flink --from URL --save DIR`"));
    }
    let config = from.map(ConfigFile::read).transpose();
    let config = config.map_err(|error| UsageError(error.to_string()))?;
    let translated = engine.translate_job(config.as_ref(), args.job.as_deref());
    let translated = translated.map_err(|errors| UsageError(errors.to_string()))?;
    let printed = write_scenario(args, engine, translated, Vec::new())?;
    Ok(printed + "\nThen describe your job in its [pipeline] and [input].\n")
}

fn write_import(args: &InitArgs, engine: &Engine, from: &Path) -> Result<String, UsageError> {
    // Responses of an earlier import would mix with the new ones.
    if let Some(folder) = &args.save
        && fs::read_dir(folder).is_ok_and(|mut entries| entries.next().is_some())
    {
        let message = format!("{} is not empty; give --save a new folder", folder.display());
        return Err(wrong(harmless(&message)));
    }
    let imported = running_job::import(from, args.job.as_deref());
    let imported = imported.map_err(|errors| UsageError(errors.to_string()))?;
    let mut saved = Vec::new();
    if let Some(folder) = &args.save {
        saved.extend(imported.responses.into_iter().map(|(path, text)| (folder.join(path), text)));
    }
    write_scenario(args, engine, imported.translated, saved)
}

/// Writes the scenarios of an engine and the `saved` responses, and returns what to print.
fn write_scenario(
    args: &InitArgs,
    engine: &Engine,
    translated: Translated,
    saved: Vec<(PathBuf, String)>,
) -> Result<String, UsageError> {
    let name = format!("{}.toml", engine.name);
    let real_name = format!("{}-job.toml", engine.name);
    let out = args.out.clone().unwrap_or_default();
    let mut files = vec![
        (out.join(&name), translated.scenario),
        (out.join(&real_name), translated.application),
    ];
    let mut printed: String =
        files.iter().map(|(path, _)| format!("created {}\n", path.display())).collect();
    if let Some(folder) = &args.save {
        printed += &format!("saved {} responses in {}\n", saved.len(), folder.display());
    }
    files.extend(saved);
    let written = reject_conflicts(&files, engine.name).and_then(|()| create_all(&files));
    written.map_err(|message| wrong(harmless(&message)))?;
    Ok(format!(
        "{printed}\n{}\n{name} simulates a job with these settings.\n{real_name} runs your own job, \
         once you have changed its lines marked EDIT.\n{}  aftermath run {name}\n",
        translated.account,
        how_to_run(args)
    ))
}

/// What precedes the command that runs a template.
fn how_to_run(args: &InitArgs) -> String {
    let enter =
        args.out.as_ref().map(|out| format!("  cd {}\n", path_word(&out.to_string_lossy())));
    format!("\nRun it:\n{}", enter.unwrap_or_default())
}

fn write_template(args: &InitArgs, templates: &Templates) -> Result<String, String> {
    let template = templates.find(args.template.as_deref())?;
    if !args.from.is_empty() {
        return Err(format!(
            "the template `{}` reads no configuration; write `init app --from compose.yaml`, \
             `init flink --from FILE` or `init kafka-streams --from FILE`",
            template.name
        ));
    }
    let folder = args.out.as_deref().unwrap_or(Path::new(""));
    let has_manifest = template.files.iter().any(|(path, _)| *path == MANIFEST);
    let source = match (has_manifest, &args.source) {
        (true, Some(given)) => Some(Source::parse(given)?),
        (true, None) => Some(Source::built_from(templates.checkout)?),
        (false, Some(_)) => {
            return Err(format!("the template `{}` has no crate; omit --source", template.name));
        }
        (false, None) => None,
    };
    let mut files = Vec::new();
    for (path, text) in template.files {
        let text = match &source {
            Some(source) if *path == MANIFEST => manifest(text, source, folder),
            _ => without_schema(text).to_string(),
        };
        files.push((folder.join(path), text));
    }
    reject_conflicts(&files, template.name)?;
    create_all(&files)?;

    let mut printed: String =
        files.iter().map(|(path, _)| format!("created {}\n", path.display())).collect();
    if let Some(Source::Checkout(place) | Source::Git(place)) = &source {
        printed += &format!("\nThe crate takes aftermath from {place} (see --source).\n");
        // Cargo marks the checkouts in its cache, from which `cargo install --git` builds.
        if Path::new(place).join(".cargo-ok").exists() {
            printed += "That is cargo's cache on this machine. Before you share the crate, replace \
                        each `path` in Cargo.toml with `git = \"URL\"`.\n";
        }
    }
    printed += &how_to_run(args);
    Ok(format!("{printed}  {}\n\n{}\n", template.command, template.next_step))
}

impl Templates {
    /// One line for each template, with its name and summary.
    pub(super) fn table(&self) -> String {
        let width = self.listed().map(|(name, _)| name.len()).max().unwrap_or(0);
        let mut table = String::new();
        for (index, (name, summary)) in self.listed().enumerate() {
            let default = if index == 0 { " (default)" } else { "" };
            table += &format!("\n  {name:width$}  {summary}{default}");
        }
        table
    }

    /// A program without templates has no `init`, and its own templates keep their names.
    fn engines(&self) -> impl Iterator<Item = &'static Engine> + use<> {
        let all = self.all;
        ENGINES
            .iter()
            .filter(move |it| !all.is_empty() && all.iter().all(|own| own.name != it.name))
    }

    /// The names and summaries, with those of the engines.
    fn listed(&self) -> impl Iterator<Item = (&'static str, &'static str)> {
        let own = self.all.iter().map(|template| (template.name, template.summary));
        own.chain(self.engines().map(|engine| (engine.name, engine.summary)))
    }

    fn find(&self, name: Option<&str>) -> Result<&Template, String> {
        let Some(default) = self.all.first() else {
            return Err("this program has no templates; use `init` of `aftermath` itself".into());
        };
        let Some(name) = name else { return Ok(default) };
        self.all.iter().find(|template| template.name == name).ok_or_else(|| {
            let near = nearest(name, self.listed().map(|(name, _)| name));
            let hint = near.map_or(String::new(), |near| format!("; did you mean `{near}`?"));
            format!("unknown template `{}`{hint}\nTemplates:{}", name.escape_debug(), self.table())
        })
    }
}

/// Where a generated crate gets the packages of aftermath.
enum Source {
    /// An absolute path.
    Checkout(String),
    Git(String),
}

impl Source {
    fn parse(given: &str) -> Result<Source, String> {
        if given.contains("://") {
            return Ok(Source::Git(given.to_string()));
        }
        Source::checkout(given).ok_or_else(|| {
            format!(
                "--source {given} is not a checkout of aftermath; give the folder that contains \
                 harness/net and harness/sim, or a git URL (https://, ssh:// or file://)"
            )
        })
    }

    fn built_from(checkout: Option<&str>) -> Result<Source, String> {
        checkout.and_then(Source::checkout).ok_or_else(|| {
            "the crate needs the source of aftermath, and this program was not built from a \
             checkout that still exists; name one with --source PATH_OR_GIT_URL"
                .to_string()
        })
    }

    fn checkout(path: &str) -> Option<Source> {
        let root = Path::new(path).canonicalize().ok()?;
        let complete = PACKAGES.iter().all(|(_, at)| root.join(at).join(MANIFEST).is_file());
        complete.then_some(Source::Checkout(root.to_str()?.to_string()))
    }

    /// The `path` or `git` key of a dependency on the package in this folder of the repository.
    fn key(&self, folder: &str) -> String {
        match self {
            Source::Checkout(root) if folder.is_empty() => {
                format!("path = {}", toml::Value::String(root.clone()))
            }
            Source::Checkout(root) => {
                format!("path = {}", toml::Value::String(format!("{root}/{folder}")))
            }
            Source::Git(url) => format!("git = {}", toml::Value::String(url.clone())),
        }
    }
}

/// The manifest of a crate in `folder`.
fn manifest(template: &str, source: &Source, folder: &Path) -> String {
    let mut text = template.replace(TOP_PACKAGE, &source.key(""));
    for (placeholder, package) in PACKAGES {
        text = text.replace(placeholder, &source.key(package));
    }
    if is_in_workspace(folder) {
        text += OWN_WORKSPACE;
    }
    text
}

/// Whether a folder, which need not exist yet, lies below the root of a Cargo workspace.
fn is_in_workspace(folder: &Path) -> bool {
    let folder = Path::new(".").join(folder);
    let existing = folder.ancestors().find_map(|above| above.canonicalize().ok());
    existing.iter().flat_map(|existing| existing.ancestors()).any(|above| {
        let text = fs::read_to_string(above.join(MANIFEST)).unwrap_or_default();
        text.parse::<toml::Table>().is_ok_and(|table| table.contains_key("workspace"))
    })
}

fn without_schema(text: &str) -> &str {
    match text.split_once('\n') {
        Some((first, rest)) if first.starts_with("#:schema ") => rest,
        _ => text,
    }
}

/// Fails if a file exists, or something else is in the place of one of its folders. A dangling
/// symbolic link counts as existing.
fn reject_conflicts(files: &[(PathBuf, String)], template: &str) -> Result<(), String> {
    let mut conflicts = Vec::new();
    for (file, _) in files {
        let Some(existing) = file.ancestors().find(|path| path.symlink_metadata().is_ok()) else {
            continue;
        };
        let conflict = if existing == file {
            format!("{} already exists", existing.display())
        } else if !existing.is_dir() {
            format!("{} exists and is not a folder", existing.display())
        } else {
            continue;
        };
        if !conflicts.contains(&conflict) {
            conflicts.push(conflict);
        }
    }
    if conflicts.is_empty() {
        return Ok(());
    }
    Err(format!(
        "{}; nothing was written\nRemove or rename them, or choose a new folder: \
         aftermath init {template} --out DIR",
        conflicts.join(", "),
    ))
}

/// Creates all files. After an error it removes those that it has created, so that the command can
/// be run again.
fn create_all(files: &[(PathBuf, String)]) -> Result<(), String> {
    let mut created = Vec::new();
    for (path, text) in files {
        let written = create(path).and_then(|mut file| {
            created.push(path);
            file.write_all(text.as_bytes())
        });
        if let Err(error) = written {
            for path in created {
                let _ = fs::remove_file(path);
            }
            return Err(format!("cannot write {}: {error}", path.display()));
        }
    }
    Ok(())
}

fn create(path: &Path) -> io::Result<File> {
    if let Some(folder) = path.parent() {
        fs::create_dir_all(folder)?;
    }
    File::create_new(path)
}

#[cfg(test)]
mod tests {
    use super::*;

    const CRATE: Template = Template {
        name: "crate",
        summary: "a crate",
        files: &[(MANIFEST, "net = { {{aftermath-net}} }\n")],
        command: "cargo test",
        next_step: "",
    };

    /// A folder that does not exist, and is removed when dropped.
    struct Unused(PathBuf);

    impl Unused {
        fn new(name: &str) -> Unused {
            let name = format!("aftermath-init-{name}-{}", std::process::id());
            Unused(std::env::temp_dir().join(name))
        }

        fn args(&self, source: Option<&str>) -> InitArgs {
            let out = Some(self.0.clone());
            let source = source.map(String::from);
            InitArgs { template: None, out, source, from: Vec::new(), job: None, save: None }
        }
    }

    impl Drop for Unused {
        fn drop(&mut self) {
            let _ = fs::remove_dir_all(&self.0);
        }
    }

    #[test]
    fn a_program_without_templates_says_so() {
        let folder = Unused::new("none");
        let error = write_template(&folder.args(None), &Templates::default()).unwrap_err();
        assert!(error.contains("no templates"), "{error}");
    }

    #[test]
    fn a_template_of_the_program_comes_before_an_engine_of_its_name() {
        const OWN: Template = Template { name: "flink", ..CRATE };
        let names =
            |all| Vec::from_iter(Templates { all, checkout: None }.engines().map(|it| it.name));
        assert_eq!(names(&[OWN]), ["kafka-streams"]);
        assert_eq!(names(&[]), [""; 0]);
    }

    #[test]
    fn a_crate_needs_source_once_the_checkout_is_gone() {
        let folder = Unused::new("gone");
        // The folder of this package exists, as that of an unpacked crate does, but is no checkout.
        for checkout in [None, Some("/no/such/checkout"), Some(env!("CARGO_MANIFEST_DIR"))] {
            let templates = Templates { all: &[CRATE], checkout };
            let error = write_template(&folder.args(None), &templates).unwrap_err();
            assert!(error.contains("--source PATH_OR_GIT_URL"), "{error}");
            assert!(!folder.0.exists());
        }
        let templates = Templates { all: &[CRATE], checkout: None };
        write_template(&folder.args(Some("file:///a")), &templates).unwrap();
        let written = fs::read_to_string(folder.0.join(MANIFEST)).unwrap();
        assert!(written.starts_with("net = { git = \"file:///a\" }\n"), "{written}");
    }

    #[test]
    fn a_file_that_appears_after_the_check_is_kept_and_ours_are_removed() {
        let folder = Unused::new("race");
        let ours = folder.0.join("ours");
        let theirs = folder.0.join("theirs");
        create_all(&[(theirs.clone(), "theirs".into())]).unwrap();
        let files = [(ours.clone(), "new".into()), (theirs.clone(), "new".into())];
        assert!(create_all(&files).unwrap_err().contains("theirs"));
        assert!(!ours.exists());
        assert_eq!(fs::read_to_string(theirs).unwrap(), "theirs");
    }
}
