//! The calls that the clients of a workload make. The file of each data type chooses them.

use crate::data_types::{DataType, FinalRead, Model};
use crate::history::{Call, Operation};
use crate::workload::{Draws, Turn, Workload};

/// Chooses calls. The same seed and the same observations give the same calls, and no value is
/// written twice, so every result names the write that it comes from.
#[derive(Clone, Debug)]
pub struct Generator {
    model: Model,
    reads: bool,
    draws: Draws,
    workload: Box<dyn Workload>,
}

impl Generator {
    /// With `reads`, the clients also read during the load where that is optional, as for a set.
    /// `keys` is the number of keys in use at a time, such as a log's partitions or a bank's accounts.
    pub fn new(model: Model, seed: u64, reads: bool, keys: u32) -> Generator {
        let data_type = DataType::of(model);
        let draws = Draws::new(seed, data_type.keys.in_use(keys));
        Generator { model, reads, draws, workload: (data_type.workload)() }
    }

    /// The next call of `client`.
    pub fn next(&mut self, client: u64) -> Call {
        let turn = Turn { client, percent: self.draws.below(client, 100), reads: self.reads };
        self.workload.next(&mut self.draws, turn)
    }

    /// The next call of `client`, which is a write that a healthy system acknowledges.
    pub fn next_write(&mut self, client: u64) -> Call {
        self.workload.write(&mut self.draws, client)
    }

    /// A write to check that the system has recovered, before the final calls. It goes to a key of
    /// its own, because overwriting a register would hide that the register lost its value.
    pub fn recovery_write(&mut self, client: u64) -> Call {
        self.workload.recovery_write(&mut self.draws, client)
    }

    /// Takes note of a completed operation.
    pub fn observe(&mut self, operation: &Operation) {
        self.workload.observe(&self.draws, operation);
    }

    /// The reads that end a run.
    pub fn final_calls(&self) -> Vec<Call> {
        match DataType::of(self.model).final_read {
            FinalRead::None => Vec::new(),
            FinalRead::Whole(_) => vec![Call::new("final", ())],
            FinalRead::Calls { f, calls } => calls(&self.draws, f),
        }
    }
}
