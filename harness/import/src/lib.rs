//! Turns the configuration of a stream engine into a scenario, for `aftermath init --from`. `compose`
//! does the same for a Compose file, and shares only `encoding` with the rest.
//!
//! `encoding` reads a file, and `damage` warns of what saving or pasting has done to it.
//! `yaml`, `properties`, `embedded`, `manifests`, `words` and `placeholders` read its syntax into
//! `entries`. `flink` and `kafka_streams` know where their engine's keys are and what they mean.
//! They look them up in `settings`, which keeps the `account`. `scenario` and `stand_in` write what
//! both have in common, and `application` a second scenario that runs the real job. Only values that
//! were parsed as a number, a duration or a known word reach a scenario, beside the names of jobs and
//! profiles, so it cannot contain a secret.

mod account;
mod application;
mod choice;
pub mod compose;
mod damage;
mod durations;
mod embedded;
mod encoding;
mod entries;
mod flink;
mod kafka_streams;
mod manifests;
mod placeholders;
mod properties;
pub mod running_job;
mod scenario;
mod settings;
mod stand_in;
mod words;
mod yaml;

pub use encoding::ConfigFile;

use aftermath_tables::diagnostic::{Diagnostic, Diagnostics, Source};
use settings::Settings;
use stand_in::StandIn;

/// An engine whose configuration can be read.
pub struct Engine {
    /// Its name on the command line.
    pub name: &'static str,
    pub summary: &'static str,
    /// What a user would pass to `--from`.
    example: &'static str,
    /// Reads the file of the settings, for the job with this name or for the first. A file that is
    /// not meant for the engine gives `None`.
    translate: fn(&mut Settings, Option<&str>) -> Result<Option<Translation>, Diagnostic>,
}

pub const ENGINES: [Engine; 2] = [flink::ENGINE, kafka_streams::ENGINE];

/// What an engine makes of a configuration.
struct Translation {
    stand_in: StandIn,
    application: String,
}

/// The scenarios, and what their reader must know about how they were made.
pub struct Translated {
    /// The simulation.
    pub scenario: String,
    /// The scenario that runs the user's own job.
    pub application: String,
    pub account: String,
}

impl Engine {
    /// Without a file, the scenario has the engine's defaults. `job` chooses among the file's jobs.
    pub fn translate_job(
        &self,
        file: Option<&ConfigFile>,
        job: Option<&str>,
    ) -> Result<Translated, Diagnostics> {
        let text = file.map_or("", |file| file.source().text);
        self.translated(file, job).map_err(|errors| damage::with_lookalikes(&errors, text))
    }

    fn translated(
        &self,
        file: Option<&ConfigFile>,
        job: Option<&str>,
    ) -> Result<Translated, Diagnostics> {
        let source = file.map_or(Source { file: "", text: "" }, ConfigFile::source);
        let mut settings = Settings::of_file(source);
        settings.encoding = file.map(|file| file.encoding).unwrap_or_default();
        let Some(Translation { stand_in, application }) = (self.translate)(&mut settings, job)?
        else {
            let message = format!("the file has no key of `{}`", self.name);
            let help = format!("pass the job's configuration, such as {}", self.example);
            return Err(settings.error_of_file(message, help).into());
        };
        if file.is_some() {
            damage::warn_of_lookalikes(&mut settings);
            settings.warn_if_nothing_was_used();
        }
        let counting = match stand_in.rate() {
            1 => "The job counts one input a second".to_string(),
            rate => format!("The job counts {rate} inputs a second"),
        };
        settings.guess(format!(
            "{counting}. It stands in for yours, whose duplicates grow with its rate, and whose \
             downtime grows with its state."
        ));
        let tables = stand_in.tables() + &scenario::real_job(&settings.notes, "");
        let account = settings.account()?;
        let scenario = stand_in.job.write(&account, &tables);
        Ok(Translated { scenario, application, account })
    }
}
