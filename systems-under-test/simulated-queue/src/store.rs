//! The messages of the queue, in memory and in a log. Each line of the log says that a message
//! came, or that it was acknowledged.

use crate::protocol::{Message, Placed};
use crate::settings::{Confirms, Settings};
use aftermath_service::fs::{self, File};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, VecDeque};
use std::io;
use tokio::io::AsyncWriteExt;
use tokio::time::Instant;

const LOG: &str = "/log";

#[derive(Serialize, Deserialize)]
enum Entry {
    Came(Placed),
    Acknowledged(u64),
}

pub struct Store {
    settings: Settings,
    /// In the order in which consumers get them.
    waiting: VecDeque<Placed>,
    /// By their places.
    taken: BTreeMap<u64, Taken>,
    /// The last place that was given.
    last: u64,
    log: File,
    /// Entries that the operating system does not have yet.
    buffer: String,
    /// Acknowledgements that wait for the next sync.
    late: String,
}

struct Taken {
    message: Placed,
    by: u64,
    at: Instant,
}

impl Store {
    /// Reads the log, or makes it.
    pub async fn open(settings: Settings) -> io::Result<Store> {
        // The results of this model are in users' baselines, so they must not follow the disk's.
        fs::use_ideal_disk();
        let is_new = !fs::try_exists(LOG).await?;
        let text = if is_new { String::new() } else { fs::read_to_string(LOG).await? };
        let mut known = BTreeMap::new();
        let mut last = 0;
        // The last line may be torn.
        let whole = text.rfind('\n').map_or(0, |end| end + 1);
        for line in text[..whole].lines() {
            let entry = serde_json::from_str(line)?;
            match entry {
                Entry::Came(message) => {
                    last = message.place;
                    known.insert(message.place, message);
                }
                Entry::Acknowledged(place) => {
                    known.remove(&place);
                }
            }
        }
        let log = File::options().create(true).append(true).open(LOG).await?;
        if whole < text.len() {
            log.set_len(whole as u64).await?;
        }
        if is_new {
            File::open("/").await?.sync_all().await?;
        }
        let (taken, buffer, late) = Default::default();
        Ok(Store {
            settings,
            waiting: known.into_values().collect(),
            taken,
            last,
            log,
            buffer,
            late,
        })
    }

    /// Takes messages in. They are as safe as the settings say when it returns.
    pub async fn publish(&mut self, messages: Vec<Message>) -> io::Result<()> {
        for message in messages {
            self.last += 1;
            let message = Placed { place: self.last, message };
            note(&mut self.buffer, &Entry::Came(message.clone()))?;
            self.waiting.push_back(message);
        }
        self.keep().await
    }

    /// Gives a client the next messages.
    pub fn take(&mut self, client: u64, most: usize) -> Vec<Placed> {
        if let Some(after) = self.settings.redelivers_after {
            self.take_back(|taken| taken.at.elapsed() >= after);
        }
        let messages: Vec<Placed> = self.waiting.drain(..most.min(self.waiting.len())).collect();
        for message in &messages {
            let taken = Taken { message: message.clone(), by: client, at: Instant::now() };
            self.taken.insert(message.place, taken);
        }
        messages
    }

    /// Forgets messages. Tells of each whether it was still this client's.
    pub async fn acknowledge(&mut self, client: u64, places: &[u64]) -> io::Result<Vec<bool>> {
        let mut were_theirs = Vec::new();
        for place in places {
            let is_theirs = self.taken.get(place).is_some_and(|taken| taken.by == client);
            if is_theirs {
                self.taken.remove(place);
                let late = self.settings.acknowledges_late;
                let entries = if late { &mut self.late } else { &mut self.buffer };
                note(entries, &Entry::Acknowledged(*place))?;
            }
            were_theirs.push(is_theirs);
        }
        self.keep().await?;
        Ok(were_theirs)
    }

    /// The connection of a client has ended.
    pub fn leave(&mut self, client: u64) {
        if self.settings.redelivers_after.is_none() {
            self.take_back(|taken| taken.by == client);
        }
    }

    /// Writes and syncs all that is not on the disk yet.
    pub async fn sync(&mut self) -> io::Result<()> {
        self.buffer += &std::mem::take(&mut self.late);
        self.write().await?;
        self.log.sync_data().await
    }

    async fn keep(&mut self) -> io::Result<()> {
        match self.settings.confirms {
            Confirms::Buffered => Ok(()),
            Confirms::Written => self.write().await,
            Confirms::Synced => {
                self.write().await?;
                self.log.sync_data().await
            }
        }
    }

    async fn write(&mut self) -> io::Result<()> {
        let entries = std::mem::take(&mut self.buffer);
        self.log.write_all(entries.as_bytes()).await?;
        self.log.flush().await
    }

    fn take_back(&mut self, is_over: impl Fn(&Taken) -> bool) {
        let over: Vec<u64> = self
            .taken
            .iter()
            .filter(|(_, taken)| is_over(taken))
            .map(|(place, _)| *place)
            .collect();
        let back = over.iter().filter_map(|place| self.taken.remove(place));
        let mut back: VecDeque<Placed> = back.map(|taken| taken.message).collect();
        if self.settings.redelivers_last {
            self.waiting.append(&mut back);
        } else {
            back.append(&mut self.waiting);
            self.waiting = back;
        }
    }
}

fn note(entries: &mut String, entry: &Entry) -> io::Result<()> {
    *entries += &serde_json::to_string(entry)?;
    entries.push('\n');
    Ok(())
}
