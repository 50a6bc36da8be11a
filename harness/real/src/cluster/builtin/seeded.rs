//! Reads an output that had many rows before the load, and only when its database has changed.

use aftermath_connectors::Connector;
use aftermath_core::application::{Row, Seed, Source};
use std::io;

pub struct SeededOutput {
    pub seed: Seed,
    /// The rows of the last read, with the version of the database just before it.
    last: Option<(String, Vec<Row>)>,
    /// The rows of the whole output, if each poll must read them.
    pub polled_rows: Option<usize>,
}

impl SeededOutput {
    /// `None` if the output is small, or does not exist yet. `touched` are the rows that stay visible.
    pub fn of(
        connector: &mut dyn Connector,
        source: &Source,
        touched: &[Row],
    ) -> Option<SeededOutput> {
        let version = connector.version(source).ok()?;
        let (seed, shown) = Seed::of(connector.read_table(source).ok()?, touched)?;
        Some(SeededOutput {
            seed,
            last: version.map(|version| (version, shown)),
            polled_rows: None,
        })
    }

    /// The rows to report. Unless the read `may_reuse` the last one, it also shows what only the time has
    /// changed, as in a view with `now()`.
    pub fn read(
        &mut self,
        connector: &mut dyn Connector,
        source: &Source,
        may_reuse: bool,
    ) -> io::Result<Vec<Row>> {
        let version = connector.version(source)?;
        if let Some((known, rows)) = &self.last
            && may_reuse
            && version.as_ref() == Some(known)
        {
            return Ok(rows.clone());
        }
        let table = connector.read_table(source)?;
        self.polled_rows = version.is_none().then_some(table.records.len());
        let rows = self.seed.reported(table);
        self.last = version.map(|version| (version, rows.clone()));
        Ok(rows)
    }
}
