//! The files in the folder of a stand-in that are about its errors. The fault `error-reply` orders
//! them through such files, and the stand-in lists the keys that it has refused in another.

use aftermath_core::application::RefusedKey;
use std::fs::{self, File};
use std::io::{self, ErrorKind, Write};
use std::path::{Path, PathBuf};
use std::sync::Mutex;
use std::time::{Duration, Instant};

const REFUSED_KEYS: &str = "refused-keys.jsonl";

/// While this file exists, all calls fail without an effect.
const OUTAGE: &str = "outage";

/// This file shows that the stand-in has slowed calls down.
const SLOWED: &str = "slowed";

/// A program that retries without a pause would make 200,000 calls in an outage of 180 s. An outage
/// allows a burst of calls, and one more in each period. From then on, each takes [`SLOW_FAILURE`].
const BURST: u128 = 1_000;
const PERIOD: Duration = Duration::from_millis(5);
const SLOW_FAILURE: Duration = Duration::from_millis(100);

const BEFORE_EFFECT: &str = "before its effect";
const AFTER_EFFECT: &str = "after its effect";

/// An error for the next call on one connection.
pub struct OrderedError(PathBuf);

impl OrderedError {
    /// The one for the connection whose caller has this port, at the stand-in with this folder.
    pub fn at(folder: &Path, port: u16) -> OrderedError {
        OrderedError(folder.join(format!("error-for-port-{port}")))
    }

    /// # Errors
    /// If the folder cannot be written.
    pub fn give(&self, is_after_effect: bool) -> io::Result<()> {
        fs::write(&self.0, if is_after_effect { AFTER_EFFECT } else { BEFORE_EFFECT })
    }

    /// Whether the order has been given, and no call has met it yet.
    pub fn is_open(&self) -> bool {
        self.0.exists()
    }

    /// Removes the order, and returns whether it is for after the effect; `None` if there is none.
    pub fn take(&self) -> Option<bool> {
        let text = fs::read_to_string(&self.0).ok()?;
        fs::remove_file(&self.0).ok()?;
        Some(text == AFTER_EFFECT)
    }

    /// Lets all further calls at the same stand-in fail too, or ends that.
    ///
    /// # Errors
    /// If the folder cannot be written.
    pub fn set_outage(&self, is_on: bool) -> io::Result<()> {
        let path = self.0.with_file_name(OUTAGE);
        match if is_on { fs::write(path, "") } else { fs::remove_file(path) } {
            // Another fault has ended the outage already.
            Err(error) if !is_on && error.kind() == ErrorKind::NotFound => Ok(()),
            result => result,
        }
    }

    /// As [`OrderedError::take`], for the stand-in, whose calls also fail during an outage.
    pub(crate) fn for_next_call(&self) -> Option<bool> {
        self.take().or_else(|| self.meets_outage().then_some(false))
    }

    /// Whether the calls of an outage have come so fast that the stand-in has slowed them down.
    pub fn has_slowed_calls(&self) -> bool {
        self.0.with_file_name(SLOWED).exists()
    }

    fn meets_outage(&self) -> bool {
        // A process has one stand-in.
        static PRESENT: Mutex<Option<Outage>> = Mutex::new(None);
        let is_on = self.0.with_file_name(OUTAGE).exists();
        let is_flooded = {
            let mut outage = PRESENT.lock().expect("counting does not panic");
            if !is_on {
                *outage = None;
                return false;
            }
            outage.get_or_insert_with(Outage::begin).count_call()
        };
        // Without the file, the run could hold although it has not seen all attempts.
        if is_flooded && File::create(self.0.with_file_name(SLOWED)).is_ok() {
            std::thread::sleep(SLOW_FAILURE);
        }
        true
    }
}

/// The calls that have failed in one outage.
struct Outage {
    first_call: Instant,
    calls: u128,
    is_flooded: bool,
}

impl Outage {
    fn begin() -> Outage {
        Outage { first_call: Instant::now(), calls: 0, is_flooded: false }
    }

    /// Returns whether the calls have ever come faster than is allowed.
    fn count_call(&mut self) -> bool {
        self.calls += 1;
        let allowed = BURST + self.first_call.elapsed().as_nanos() / PERIOD.as_nanos();
        self.is_flooded |= self.calls > allowed;
        self.is_flooded
    }
}

pub(super) fn add_refused_key(folder: &Path, call: &str, was_in_flight: bool) -> io::Result<()> {
    let line = serde_json::to_string(&(call, was_in_flight))? + "\n";
    let mut file = File::options().create(true).append(true).open(folder.join(REFUSED_KEYS))?;
    file.write_all(line.as_bytes())
}

/// The calls that the stand-in with this folder and this role has refused because of their keys.
///
/// # Errors
/// If their file exists and cannot be read.
pub fn refused_keys(folder: &Path, server: &str) -> io::Result<Vec<RefusedKey>> {
    let text = match fs::read_to_string(folder.join(REFUSED_KEYS)) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(Vec::new()),
        text => text?,
    };
    // A fault of the stand-in may have cut a line.
    let lines = text.lines().filter_map(|line| serde_json::from_str(line).ok());
    let server = || server.to_string();
    Ok(lines
        .map(|(call, was_in_flight)| RefusedKey { server: server(), call, was_in_flight })
        .collect())
}
