//! `service.options`: the options that a service declares.

use crate::run::Reader;
use crate::schema;
use crate::settings::Settings;
use aftermath_core::{Options, ServiceEntry};
use aftermath_tables::diagnostic::Problem;
use std::collections::BTreeMap;

const PATH: &str = "service.options";

/// Checks the options against those of the service that the file names.
pub fn check(settings: &mut Settings, reader: &Reader) {
    let service = settings.text("service.name").and_then(|name| reader.registry.service(name));
    let Some(service) = service else { return };
    let declared = service.hosts.options();
    if declared.is_empty() && !settings.keys(PATH).is_empty() {
        let error = Problem::new(format!("service `{}` has no options", service.name));
        settings.key_error(PATH, error.help("declare them with `service_with_options`"));
    } else {
        settings.check(&reader.schema, &schema::table(declared, "Span"), PATH);
    }
}

/// The service with these values of its options.
pub fn apply(service: &ServiceEntry, given: &BTreeMap<String, String>) -> ServiceEntry {
    let hosts = service.hosts.with_options(&Options::resolve(service.hosts.options(), given));
    ServiceEntry { hosts: hosts.unwrap_or_else(|| service.hosts.clone()), ..service.clone() }
}
