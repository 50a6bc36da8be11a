//! The messages of the embedded engine, in memory and in SQLite. A message is removed when it is
//! acknowledged. One that a client has taken comes again when the client is gone, or has not
//! acknowledged it in time.

use super::Placed;
use crate::queues::engine::{Count, LEASE, Message};
use rusqlite::{Connection, Result};
use std::collections::BTreeMap;
use std::path::Path;
use std::time::Instant;

pub struct Queue {
    store: Connection,
    /// By their places.
    waiting: BTreeMap<u64, Message>,
    taken: BTreeMap<u64, Taken>,
    /// The last place that was given.
    last: u64,
}

struct Taken {
    message: Message,
    by: u64,
    until: Instant,
}

impl Queue {
    /// Opens the queue of a folder, or makes it.
    pub fn open(folder: &Path) -> Result<Queue> {
        let store = Connection::open(folder.join("queue.sqlite"))?;
        store.execute_batch(
            "pragma journal_mode = wal;
             pragma synchronous = full;
             create table if not exists messages (
                 place integer primary key autoincrement, id integer, key text, value text);",
        )?;
        let placed = |row: &rusqlite::Row| {
            let message = Message { id: row.get(1)?, key: row.get(2)?, value: row.get(3)? };
            Ok((row.get(0)?, message))
        };
        let waiting = store
            .prepare("select place, id, key, value from messages")?
            .query_map([], placed)?
            .collect::<Result<_>>()?;
        let last = "select coalesce(max(seq), 0) from sqlite_sequence";
        let last = store.query_row(last, [], |row| row.get(0))?;
        Ok(Queue { store, waiting, taken: BTreeMap::new(), last })
    }

    /// Takes messages in. They are on the disk when it returns.
    pub fn publish(&mut self, messages: Vec<Message>) -> Result<()> {
        let transaction = self.store.transaction()?;
        let mut insert =
            transaction.prepare("insert into messages (id, key, value) values (?, ?, ?)")?;
        let mut places = Vec::new();
        for message in &messages {
            places.push(insert.insert((message.id, &message.key, &message.value))? as u64);
        }
        drop(insert);
        transaction.commit()?;
        self.last = places.last().copied().unwrap_or(self.last);
        self.waiting.extend(places.into_iter().zip(messages));
        Ok(())
    }

    /// Gives a client the first messages that no other has.
    pub fn take(&mut self, client: u64, most: usize, now: Instant) -> Vec<Placed> {
        self.take_back(|taken| taken.until <= now);
        let mut taken = Vec::new();
        while taken.len() < most
            && let Some((place, message)) = self.waiting.pop_first()
        {
            taken.push(Placed { place, message: message.clone() });
            self.taken.insert(place, Taken { message, by: client, until: now + LEASE });
        }
        taken
    }

    /// Removes messages. Tells of each whether this client still had it; if not, it stays.
    pub fn acknowledge(&mut self, client: u64, places: &[u64]) -> Result<Vec<bool>> {
        let has = |place: &u64| self.taken.get(place).is_some_and(|taken| taken.by == client);
        let had: Vec<bool> = places.iter().map(has).collect();
        let own = || places.iter().zip(&had).filter(|(_, had)| **had).map(|(place, _)| place);
        let transaction = self.store.transaction()?;
        let mut delete = transaction.prepare("delete from messages where place = ?")?;
        for place in own() {
            delete.execute([place])?;
        }
        drop(delete);
        transaction.commit()?;
        own().for_each(|place| drop(self.taken.remove(place)));
        Ok(had)
    }

    /// A client is gone: what it has not acknowledged comes again.
    pub fn leave(&mut self, client: u64) {
        self.take_back(|taken| taken.by == client);
    }

    fn take_back(&mut self, is_over: impl Fn(&Taken) -> bool) {
        let over = self.taken.iter().filter(|(_, taken)| is_over(taken));
        for place in over.map(|(place, _)| *place).collect::<Vec<_>>() {
            let taken = self.taken.remove(&place);
            self.waiting.extend(taken.map(|taken| (place, taken.message)));
        }
    }

    pub fn count(&self) -> Count {
        let waiting = self.waiting.len() as u64;
        let taken = self.taken.len() as u64;
        Count { waiting, taken, acknowledged: self.last - waiting - taken }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn message(id: u64) -> Message {
        Message { id, key: "k".into(), value: "v".into() }
    }

    /// A queue with five messages, in a folder of its own.
    fn queue(name: &str) -> (Queue, std::path::PathBuf) {
        let folder = std::env::temp_dir().join(format!("queue-{}-{name}", std::process::id()));
        std::fs::create_dir(&folder).expect("the folder is new");
        let mut queue = Queue::open(&folder).expect("it is new");
        queue.publish((0..5).map(message).collect()).expect("there is room");
        (queue, folder)
    }

    fn ids(taken: &[Placed]) -> Vec<u64> {
        taken.iter().map(|entry| entry.message.id).collect()
    }

    #[test]
    fn what_was_not_acknowledged_is_there_again_after_a_restart() {
        let (mut queue, folder) = queue("restart");
        let taken = queue.take(1, 3, Instant::now());
        assert_eq!(ids(&taken), [0, 1, 2]);
        assert_eq!(queue.acknowledge(1, &[taken[1].place]).expect("it is there"), [true]);
        assert_eq!(queue.count(), Count { waiting: 2, taken: 2, acknowledged: 1 });
        drop(queue);
        let mut queue = Queue::open(&folder).expect("it was closed");
        assert_eq!(queue.count(), Count { waiting: 4, taken: 0, acknowledged: 1 });
        assert_eq!(ids(&queue.take(1, 9, Instant::now())), [0, 2, 3, 4]);
        std::fs::remove_dir_all(folder).expect("it is there");
    }

    #[test]
    fn a_message_belongs_to_one_client_until_that_is_late_or_gone() {
        let (mut queue, folder) = queue("clients");
        let now = Instant::now();
        let first = queue.take(1, 2, now);
        assert_eq!(ids(&queue.take(2, 9, now)), [2, 3, 4]);
        assert!(queue.take(3, 9, now).is_empty());
        queue.leave(2);
        assert_eq!(ids(&queue.take(3, 1, now)), [2]);
        let again = queue.take(3, 9, now + LEASE);
        assert_eq!(ids(&again), [0, 1, 2, 3, 4]);
        // The first one is too late, and the third one still has it.
        let place = first[0].place;
        assert_eq!(queue.acknowledge(1, &[place]).expect("it is there"), [false]);
        assert_eq!(queue.acknowledge(3, &[place]).expect("it is there"), [true]);
        std::fs::remove_dir_all(folder).expect("it is there");
    }
}
