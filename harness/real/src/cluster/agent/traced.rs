//! The tracer inside a node. It is a thread of the agent, which no signal of a fault reaches.

use crate::cluster::host::protocol::{self, Config, Reply, Trace};
use crate::cluster::host::syncs::{Syncs, folders};
use crate::cluster::sandbox::layout;
use crate::cluster::threads::Lock;
use aftermath_interpose::trace::{Begun, Cut, Edit, Observer, SyncCall, Tracer};
use std::io;
use std::path::Path;
use std::process::{Command, ExitStatus};
use std::sync::Arc;
use std::sync::mpsc::{Receiver, Sender, channel};

pub struct Traced {
    tracer: Tracer,
    state: Arc<Lock<Syncs>>,
    /// The exits of all processes of the node, which the tracer collects.
    pub exits: Lock<Receiver<(u32, ExitStatus)>>,
}

struct Watcher {
    state: Arc<Lock<Syncs>>,
    exits: Sender<(u32, ExitStatus)>,
}

impl Traced {
    pub fn start(config: &Config, trace: Trace) -> io::Result<Traced> {
        let syncs = Syncs::open(&config.name, folders(config)?, trace, layout::inside)?;
        let state = Arc::new(Lock::new(syncs));
        let (exits, exited) = channel();
        let watcher = Watcher { state: Arc::clone(&state), exits };
        let tracer = Tracer::start(trace.watch, trace.clock, watcher)?;
        Ok(Traced { tracer, state, exits: Lock::new(exited) })
    }

    pub fn spawn(&self, command: &mut Command) -> io::Result<u32> {
        self.tracer.spawn(command)
    }

    pub fn change(&self, trace: Trace) {
        if std::mem::replace(&mut self.state.lock().trace, trace).clock != trace.clock {
            self.tracer.set_clock(trace.clock);
        }
    }

    pub fn flush(&self) -> io::Result<()> {
        self.state.lock().disk.flush()
    }
}

impl Observer for Watcher {
    fn begin_sync(&mut self, sync: &SyncCall) -> io::Result<Begun> {
        let begun = self.state.lock().begin(sync, Path::new("/"))?;
        if !begun.delay.is_zero() {
            protocol::reply(&Reply::SyncDelayed);
        }
        if begun.fails {
            protocol::reply(&Reply::SyncFailed);
        }
        Ok(begun)
    }

    fn end_sync(&mut self, ticket: u64) -> io::Result<()> {
        self.state.lock().disk.end_sync(ticket)
    }

    fn note_cut(&mut self, cut: &Cut) -> io::Result<()> {
        self.state.lock().disk.note_cut(cut)
    }

    fn note_edit(&mut self, edit: &Edit) -> io::Result<()> {
        self.state.lock().disk.note_edit(edit, Path::new("/"))
    }

    fn exited(&mut self, id: u32, status: ExitStatus) {
        let _ = self.exits.send((id, status));
    }

    fn failed(&mut self, error: io::Error) {
        protocol::reply(&Reply::Untraced(error.to_string()));
    }
}
