//! Whether each start of a host has its own globals, and the errors if it cannot.

use crate::repeat::Needs;
use aftermath_interpose::globals::{self, IsolationError, Owner, Sharing};
use std::sync::OnceLock;

pub(crate) const SHARED_NOTE: &str = "hosts share their globals, so data in a `static` survives every \
    fault. Call `system.fresh_globals()` on Linux, or `system.shared_globals()` if that is intended";

/// What a test has said about the globals of its hosts.
#[derive(Clone, Copy, PartialEq, Eq, Default)]
pub(crate) enum Globals {
    #[default]
    Unstated,
    Shared,
    Fresh,
}

static GLOBALS: OnceLock<Globals> = OnceLock::new();

pub(crate) fn are_fresh() -> bool {
    GLOBALS.get() == Some(&Globals::Fresh)
}

pub(crate) fn are_shared_by_default() -> bool {
    GLOBALS.get() == Some(&Globals::Unstated)
}

/// Call it after the system is described, and before its first host starts.
pub(crate) fn install(stated: Globals, sharing: &Sharing) -> Result<(), String> {
    if *GLOBALS.get_or_init(|| stated) != Globals::Fresh {
        return Ok(());
    }
    let sharing = Sharing { parking_lot: !Needs::known().own_parking_lot, ..sharing.clone() };
    globals::isolate_all(&sharing)
        .map_err(|error| format!("hosts cannot have fresh globals: {}", explain(error)))
}

/// Gives the test its globals back. Fails if the hosts have shared some after all.
pub(crate) fn finish() -> Result<(), String> {
    if are_fresh() {
        globals::switch_to(Owner::TEST);
    }
    globals::late_library().map_or(Ok(()), |name| {
        Err(format!(
            "hosts cannot have fresh globals: `{name}` was loaded with `dlopen` during the run. Load \
             it in the closure that describes the system, or call `system.share_named({name:?})`"
        ))
    })
}

fn explain(error: IsolationError) -> String {
    match error {
        IsolationError::Platform => {
            "that needs Linux with glibc, and a build without AFTERMATH_NO_STILL. Elsewhere, leave \
             out `fresh_globals`"
                .to_string()
        }
        IsolationError::Stripped(file) => {
            format!("{file} has no symbol table. Build it without `strip`")
        }
        IsolationError::InUse(names) => {
            let quoted = names.iter().map(|name| match name.as_str() {
                "C" => "the globals of linked C code".to_string(),
                _ => format!("`{name}`"),
            });
            let calls = names.iter().map(|name| format!(".share_named({name:?})"));
            format!(
                "{} already owned heap memory before the hosts started, which cannot be copied. \
                 Leave the first use to a host. For an allocator, or what holds no data of the \
                 service, call `system{}`",
                Vec::from_iter(quoted).join(", "),
                String::from_iter(calls)
            )
        }
        IsolationError::UnknownAddress => {
            "the argument of `share` is not a mutable `static`. Pass `&NAME`; for a `lazy_static!`, \
             call `share_named(\"my_crate::NAME\")`"
                .to_string()
        }
        IsolationError::UnknownName(name) => format!(
            "`share_named({name:?})` matches no mutable global. Give a path that begins with its \
             crate, such as \"my_crate::metrics\", or a library, such as \"libssl\""
        ),
    }
}
