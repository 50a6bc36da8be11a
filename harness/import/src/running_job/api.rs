//! The responses of Flink's REST API, from a JobManager or from a folder of saved ones.

use aftermath_tables::diagnostic::{Diagnostic, whole};
use aftermath_tables::files;
use serde::de::DeserializeOwned;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

/// The largest response, bytes.
pub const RESPONSE_MAX: u64 = 32 << 20;

pub const NOT_FLINK: &str =
    "pass the address of the JobManager's web interface, such as http://localhost:8081";

pub trait Responses {
    /// The body of the response to a request such as `jobs/overview`; `None` for the status 404.
    fn text(&self, request: &str) -> Result<Option<String>, Diagnostic>;
}

pub struct Api {
    /// The server or the folder, as messages name it.
    pub origin: String,
    /// Whether asking again can give another answer.
    pub is_live: bool,
    pub responses: Box<dyn Responses>,
}

impl Api {
    pub fn folder(path: &Path) -> Api {
        let responses = Box::new(Folder(path.to_path_buf()));
        Api { origin: path.display().to_string(), is_live: false, responses }
    }

    pub fn error(&self, message: impl Into<String>, help: impl Into<String>) -> Diagnostic {
        error(&self.origin, message, help)
    }

    pub fn get<T: DeserializeOwned>(&self, request: &str) -> Result<T, Diagnostic> {
        self.get_if_found(request)?.ok_or_else(|| {
            let path = without_query(request);
            let help = if path.starts_with("jobs/") {
                "the job has changed: try again"
            } else {
                NOT_FLINK
            };
            self.error(format!("GET /{path} was answered with the status 404"), help)
        })
    }

    pub fn get_if_found<T: DeserializeOwned>(
        &self,
        request: &str,
    ) -> Result<Option<T>, Diagnostic> {
        let Some(text) = self.responses.text(request)? else { return Ok(None) };
        let text = text.trim_start_matches('\u{feff}');
        if !self.is_live
            && let Some(errors) = saved_errors(text)
        {
            // Flink answers so with the status 404, which `curl` does not save.
            if errors.iter().any(|error| error.contains("Checkpointing is not enabled")) {
                return Ok(None);
            }
            let path = without_query(request);
            let help = format!("check the address, and save GET /{path} again with `curl --fail`");
            return Err(self.error(format!("{path}.json has an error of Flink, and no data"), help));
        }
        let parsed = serde_json::from_str(text);
        parsed.map(Some).map_err(|wrong| self.not_understood(without_query(request), &wrong))
    }

    /// The messages of serde quote values, which may be secrets. Only the name of a field is safe.
    fn not_understood(&self, path: &str, wrong: &serde_json::Error) -> Diagnostic {
        let place = format!("at line {} column {}", wrong.line(), wrong.column());
        let cause = if wrong.to_string().starts_with("missing field") {
            wrong.to_string()
        } else if wrong.is_data() {
            format!("unexpected value {place}")
        } else {
            format!("not JSON {place}")
        };
        if self.is_live {
            self.error(format!("the response to GET /{path} is not Flink's: {cause}"), NOT_FLINK)
        } else {
            let help = format!(
                "save the body of the response to GET /{path}, unchanged and without headers"
            );
            self.error(format!("{path}.json is not a response of Flink: {cause}"), help)
        }
    }
}

/// The messages in the body with which Flink refuses a request: `{"errors": ["Not found"]}`.
fn saved_errors(text: &str) -> Option<Vec<String>> {
    let mut fields: BTreeMap<String, Vec<String>> = serde_json::from_str(text).ok()?;
    fields.remove("errors")
}

pub fn without_query(request: &str) -> &str {
    request.split('?').next().unwrap_or(request)
}

pub fn error(origin: &str, message: impl Into<String>, help: impl Into<String>) -> Diagnostic {
    Diagnostic { help: Some(help.into()), ..whole(origin, message) }
}

/// The response to `jobs/overview` is in the file `jobs/overview.json`, whatever query it has.
struct Folder(PathBuf);

impl Responses for Folder {
    fn text(&self, request: &str) -> Result<Option<String>, Diagnostic> {
        let path = without_query(request);
        let file = self.0.join(format!("{path}.json"));
        if !file.is_file() {
            let help = if path == "config" {
                "pass a folder that `init flink --from URL --save DIR` wrote, or a configuration file"
                    .to_string()
            } else {
                format!("save the response to GET /{path} under that name")
            };
            return Err(error(
                &self.0.display().to_string(),
                format!("the folder has no {path}.json"),
                help,
            ));
        }
        // An excerpt of the file could show a secret.
        files::text(&file, RESPONSE_MAX)
            .map(Some)
            .map_err(|unread| Diagnostic { place: None, ..Diagnostic::from(unread) })
    }
}
