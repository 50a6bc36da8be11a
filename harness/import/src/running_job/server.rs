//! Sends requests to a JobManager.
//!
//! It may be a production system, so it gets only GET requests, each with a timeout and a limit on
//! the size of its response. The URL may contain a password, so no redirect is followed, no proxy is
//! used, and errors show only the scheme, the host and the port.

use super::api::{Api, NOT_FLINK, RESPONSE_MAX, Responses, error, without_query};
use aftermath_tables::diagnostic::Diagnostic;
use std::time::Duration;
use ureq::http::Uri;

const CONNECT_TIMEOUT: Duration = Duration::from_secs(10);
/// Timeout for a request with its whole response.
const TIMEOUT: Duration = Duration::from_secs(30);

struct Server {
    agent: ureq::Agent,
    /// The URL to which requests are appended, and the part of it that may be shown.
    base: String,
    origin: String,
}

pub fn connect(url: &str) -> Result<Api, Diagnostic> {
    let (origin, base) = split_url(url).ok_or_else(|| {
        let help = "write http://HOST:PORT or http://USER:PASSWORD@HOST:PORT, without a query; \
                        in a password, write `/` as %2F, `?` as %3F and `#` as %23";
        error("--from", "this is not the URL of a JobManager", help)
    })?;
    let mut config = ureq::Agent::config_builder()
        .proxy(None)
        .max_redirects(0)
        .http_status_as_error(false)
        .timeout_connect(Some(CONNECT_TIMEOUT))
        .timeout_global(Some(TIMEOUT))
        .user_agent(concat!("aftermath/", env!("CARGO_PKG_VERSION")));
    if origin.starts_with("https:") {
        config = with_tls(config, &origin)?;
    }
    let server = Server { agent: config.build().new_agent(), base, origin: origin.clone() };
    Ok(Api { origin, is_live: true, responses: Box::new(server) })
}

impl Responses for Server {
    fn text(&self, request: &str) -> Result<Option<String>, Diagnostic> {
        let path = without_query(request);
        let url = format!("{}/{request}", self.base);
        let mut response = self.agent.get(url).call().map_err(|wrong| self.failed(path, &wrong))?;
        let status = response.status().as_u16();
        let help = match status {
            200 => {
                let body = response.body_mut().with_config().limit(RESPONSE_MAX).lossy_utf8(true);
                return body.read_to_string().map(Some).map_err(|wrong| self.failed(path, &wrong));
            }
            404 => return Ok(None),
            300..=399 => "aftermath follows no redirect: pass the JobManager's own address",
            401 | 403 => {
                "write http://USER:PASSWORD@HOST:PORT, or forward the JobManager's port to this \
                 machine"
            }
            _ => "the JobManager may be starting or busy: try again",
        };
        Err(error(&self.origin, format!("GET /{path} was answered with the status {status}"), help))
    }
}

impl Server {
    fn failed(&self, path: &str, wrong: &ureq::Error) -> Diagnostic {
        let cause = match wrong {
            ureq::Error::BodyExceedsLimit(_) => {
                let message = format!("the response to GET /{path} is larger than 32 MiB");
                return error(&self.origin, message, NOT_FLINK);
            }
            ureq::Error::Protocol(_) | ureq::Error::LargeResponseHeader(..) => {
                return error(&self.origin, "the server does not answer in HTTP", NOT_FLINK);
            }
            ureq::Error::Timeout(_) => "it did not answer in time".to_string(),
            ureq::Error::HostNotFound => "its name is unknown".to_string(),
            ureq::Error::Io(cause) => cause.to_string(),
            // The text of other errors may quote the URL.
            _ => "the connection failed".to_string(),
        };
        let help = if cause.contains("certificate") {
            "if a private authority signed its certificate, set SSL_CERT_FILE to that authority's"
        } else {
            "check the address and the port, which is 8081 by default; on Kubernetes, run \
             `kubectl port-forward service/NAME-rest 8081`"
        };
        error(&self.origin, format!("cannot reach the JobManager: {cause}"), help)
    }
}

/// Returns the part of a URL that may be shown, and the part to which requests are appended.
fn split_url(url: &str) -> Option<(String, String)> {
    let (scheme, rest) = url.split_once("://")?;
    let scheme = scheme.to_ascii_lowercase();
    // With one of these characters in a password, the user's name would be taken for the host.
    let is_ambiguous =
        rest.rsplit_once('@').is_some_and(|(user, _)| user.contains(['/', '?', '#']));
    // An address that is copied from the web interface ends with a fragment.
    let rest = rest.split('#').next()?.trim_end_matches('/');
    if is_ambiguous || rest.contains('?') || !["http", "https"].contains(&scheme.as_str()) {
        return None;
    }
    let base = format!("{scheme}://{rest}");
    let uri: Uri = base.parse().ok()?;
    let host = uri.host().filter(|host| !host.is_empty())?;
    let shown = match uri.port_u16() {
        Some(port) => format!("{host}:{port}"),
        None => host.to_string(),
    };
    // A port that is no number would be replaced by the default without a word.
    let is_whole = uri.authority()?.as_str().ends_with(&shown);
    is_whole.then(|| (format!("{scheme}://{shown}"), base))
}

type Config = ureq::config::ConfigBuilder<ureq::typestate::AgentScope>;

/// Trusts the authorities of the operating system, or those in `SSL_CERT_FILE`.
#[cfg(feature = "https")]
fn with_tls(config: Config, origin: &str) -> Result<Config, Diagnostic> {
    use ureq::tls::{Certificate, RootCerts, TlsConfig};

    let found = rustls_native_certs::load_native_certs().certs;
    let roots: Vec<_> = found.iter().map(|der| Certificate::from_der(der).to_owned()).collect();
    if roots.is_empty() {
        let help = "set SSL_CERT_FILE to the authority that signed the JobManager's certificate";
        return Err(error(origin, "this machine trusts no certificate authority", help));
    }
    #[allow(deprecated, reason = "the other provider is a large C library, and `engines` has ring")]
    let provider = rustls::crypto::ring::default_provider();
    let tls = TlsConfig::builder()
        .root_certs(RootCerts::new_with_certs(&roots))
        .unversioned_rustls_crypto_provider(provider.into());
    Ok(config.tls_config(tls.build()))
}

#[cfg(not(feature = "https"))]
fn with_tls(_: Config, origin: &str) -> Result<Config, Diagnostic> {
    let help = "build aftermath with `--features https`, or install its wheel or archive; or forward \
                the JobManager's port and use http://";
    Err(error(origin, "this build of aftermath has no https", help))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_scheme_the_host_and_the_port_of_a_url_are_shown() {
        for (url, shown, base) in [
            ("http://jm:8081", "http://jm:8081", "http://jm:8081"),
            ("HTTP://jm:8081/#/job/running", "http://jm:8081", "http://jm:8081"),
            ("https://a:b@jm/proxy/token/", "https://jm", "https://a:b@jm/proxy/token"),
            ("http://a:b@c@[::1]:1", "http://[::1]:1", "http://a:b@c@[::1]:1"),
        ] {
            assert_eq!(split_url(url), Some((shown.into(), base.into())), "{url}");
        }
    }

    #[test]
    fn a_url_that_could_be_misread_is_refused() {
        for url in [
            "jm:8081",
            "ftp://jm",
            "http://",
            "http://a:1/b@jm",
            "http://a:1#b@jm",
            "http://jm?token=1",
            "http://jm:80810",
            "http://user:password",
        ] {
            assert_eq!(split_url(url), None, "{url}");
        }
    }
}
