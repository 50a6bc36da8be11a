//! The work that a run still waits for, and what is left of it at the end.

use super::World;
use super::drain::Outstanding;
use crate::queues::engine::{Client, Engine};
use crate::queues::source::Source;
use aftermath_core::claims::Claims;
use aftermath_core::hosts::{Pending, PendingInputs};

/// Work is pending, and it is not known for which inputs.
pub fn unknown(why: impl Into<String>) -> Pending {
    Pending { why: why.into(), inputs: PendingInputs::Unknown }
}

impl<E: Engine> World<'_, E> {
    /// How many inputs that were accepted, or are being sent, lack their output.
    pub(super) fn missing(&self, source: &Source) -> usize {
        let missing = source.missing(&self.written);
        missing.iter().filter(|id| !self.baseline.filtered.contains(id)).count()
    }

    /// A job queue of the consumer that is not empty, although the reference run left it empty.
    fn job_queue(&self) -> Option<&String> {
        self.consumer_data.queues.difference(self.baseline.queues.as_ref()?).next()
    }

    pub(super) async fn outstanding(&mut self, source: &Source<'_>) -> Outstanding {
        let Some(count) = self.count().await else { return Outstanding::Work };
        // A consumer that filters makes progress without outputs.
        if count.acknowledged > self.acknowledged {
            self.acknowledged = count.acknowledged;
            self.drain.activity(self.now());
        }
        if count.waiting + count.taken > 0 || self.supervisor.suspects_crash_loop() {
            return Outstanding::Work;
        }
        let Some(data) = self.processes.consumer_data().await else { return Outstanding::Work };
        self.consumer_data = data;
        let lacks_outputs = self.missing(source) > 0;
        let may_hide_work = !E::Client::COUNTS || self.consumer_data.exists;
        // A reference run exempts only the queues that stay full throughout its wait.
        let is_learning = self.baseline.queues.is_none() && !self.consumer_data.queues.is_empty();
        let awaits_loss =
            lacks_outputs && (self.claim != Claims::AtMostOnce || self.faults.is_empty());
        let awaits_duplicate = self.claim != Claims::AtLeastOnce && !self.faults.is_empty();
        if is_learning || self.job_queue().is_some() || (lacks_outputs && may_hide_work) {
            Outstanding::Work
        } else if awaits_loss || awaits_duplicate {
            Outstanding::Outputs
        } else {
            Outstanding::Nothing
        }
    }

    /// The work that is left. This may kill the consumer, so it is the last step of a run.
    pub(super) async fn pending(&mut self, source: &Source<'_>) -> Option<Pending> {
        let Some(count) = self.count().await else {
            let error = &self.processes.last_error;
            return Some(unknown(format!(
                "the engine did not answer aftermath's client ({error})"
            )));
        };
        let Some(data) = self.processes.consumer_data().await else {
            let error = &self.processes.last_error;
            return Some(unknown(format!("the consumer's queues could not be listed ({error})")));
        };
        self.consumer_data = data;
        if let Some(queue) = self.job_queue() {
            return Some(unknown(format!("the consumer's queue `{queue}` was not empty")));
        }
        // Without a deadline of the user's, a job library may take any time to redeliver.
        let has_no_deadline = self.plan.default_drain && !self.faults.is_empty();
        let would_be_accused = self.claim != Claims::AtMostOnce && self.missing(source) > 0;
        if has_no_deadline && would_be_accused && self.consumer_data.exists {
            return Some(unknown("the consumer may still have had its own jobs in the engine"));
        }
        let counted = count.waiting + count.taken;
        if counted == 0 && E::Client::COUNTS {
            return None;
        }
        let client_error = self.processes.built_in_consumer_error();
        let (number, inputs) = match self.processes.unacknowledged().await {
            Ok(ids) if ids.len() as u64 >= counted => {
                (ids.len() as u64, PendingInputs::Ids(ids.into_iter().collect()))
            }
            _ if E::Client::COUNTS => (counted, PendingInputs::AtMost(counted)),
            _ => return Some(unknown("aftermath's client could not list the remaining messages")),
        };
        let messages = if number == 1 { "message was" } else { "messages were" };
        let mut why = format!("{number} {messages} still in the engine");
        if let Some(error) = client_error {
            why += &format!(" (last error of aftermath's built-in consumer: {error})");
        }
        (number > 0).then_some(Pending { why, inputs })
    }
}
