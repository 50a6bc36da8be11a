//! The client's failover (section 6.6.2.4.5). It leaves a server that closes the connection or is
//! silent for `timeout`, and does not switch back when that server recovers.

use super::config::{Config, Mode};
use super::messages::MonitoringMode::{Disabled, Reporting, Sampling};
use super::messages::{DataValue, MonitoringMode, SERVERS, address};
use super::session::Session;
use aftermath_sim::Sink;
use std::cell::{Cell, RefCell};
use std::collections::BTreeSet;
use std::io::Result;
use tokio::sync::watch::Sender;
use tokio::time::{Instant, sleep_until};

struct Client {
    sink: Sink,
    config: Config,
    /// The source timestamps so far. The newest would not do: a server can fill an older gap.
    seen: RefCell<BTreeSet<u64>>,
    /// The index of the server that reports, where the client has a session on each.
    active: Cell<usize>,
    has_failed: [Cell<bool>; 2],
    /// What the monitored item on each server should do.
    modes: [Sender<MonitoringMode>; 2],
}

pub async fn run(sink: Sink, config: Config) -> Result<()> {
    let client = Client {
        sink,
        config,
        seen: RefCell::default(),
        active: Cell::new(0),
        has_failed: Default::default(),
        modes: [Reporting, backup_mode(config.mode)].map(Sender::new),
    };
    match config.mode {
        Mode::Cold | Mode::HotAndMirrored => client.alternate().await,
        Mode::Warm | Mode::HotA | Mode::HotB => {
            tokio::try_join!(client.stay_connected(0), client.stay_connected(1)).map(drop)
        }
    }
}

/// The monitoring mode on the server that is not active.
fn backup_mode(mode: Mode) -> MonitoringMode {
    match mode {
        Mode::Cold | Mode::Warm => Disabled,
        Mode::HotA => Sampling,
        Mode::HotB | Mode::HotAndMirrored => Reporting,
    }
}

impl Client {
    /// Uses one server at a time. Only mirrored servers know each other's session.
    async fn alternate(&self) -> Result<()> {
        let mut session = Session::new(self.config);
        let mut mode = self.modes[0].subscribe();
        let mut retry_at = [Instant::now(); 2];
        for server in [0, 1].into_iter().cycle() {
            sleep_until(retry_at[server]).await;
            retry_at[server] = Instant::now() + self.config.reconnect_interval;
            if let Ok(stream) = session.connect(address(SERVERS[server]).await?, Reporting).await {
                let _ = session.publish(stream, &mut mode, |values| self.deliver(values)).await;
            }
            if self.config.mode == Mode::Cold {
                session = Session::new(self.config);
            }
        }
        Ok(())
    }

    /// Keeps a session on this server, whether it is active or the backup.
    async fn stay_connected(&self, server: usize) -> Result<()> {
        let mut session = Session::new(self.config);
        let address = address(SERVERS[server]).await?;
        let mut mode = self.modes[server].subscribe();
        loop {
            let retry_at = Instant::now() + self.config.reconnect_interval;
            let initial_mode = *mode.borrow();
            if let Ok(stream) = session.connect(address, initial_mode).await {
                self.set_failed(server, false);
                let _ = session.publish(stream, &mut mode, |values| self.deliver(values)).await;
            }
            self.set_failed(server, true);
            sleep_until(retry_at).await;
        }
    }

    /// Fails over if the active server has failed and the backup has not.
    fn set_failed(&self, server: usize, has_failed: bool) {
        self.has_failed[server].set(has_failed);
        let active = self.active.get();
        let backup = 1 - self.active.get();
        if self.has_failed[active].get() && !self.has_failed[backup].get() {
            self.active.set(backup);
            self.modes[backup].send_replace(Reporting);
            self.modes[active].send_replace(backup_mode(self.config.mode));
        }
    }

    fn deliver(&self, values: Vec<DataValue>) {
        for DataValue { source_timestamp, value } in values {
            if !self.config.deduplicate || self.seen.borrow_mut().insert(source_timestamp) {
                self.sink.output(source_timestamp, value);
            }
        }
    }
}
