//! A seed must give the same calls in every release, or a recorded failure no longer replays.

use super::system::history;
use crate::hash::mix;
use crate::{Generator, Model};

/// A hash of the calls of a load that is long enough to replace keys, and of the writes after it.
fn fingerprint(model: Model) -> u64 {
    let load = history(model, 1, 1_000, 10);
    let mut calls: Vec<_> = load.iter().map(|operation| operation.call.clone()).collect();
    let mut generator = Generator::new(model, 2, false, 3);
    for operation in &load[..50] {
        generator.observe(operation);
        let client = operation.client;
        calls.push(generator.next(client));
        calls.push(generator.next_write(client));
        calls.push(generator.recovery_write(client));
    }
    let text = serde_json::to_string(&calls).expect("calls are plain data");
    text.bytes().fold(0, |hash, byte| mix(hash ^ u64::from(byte)))
}

#[test]
fn the_calls_of_a_seed_never_change() {
    let released = [
        (Model::Set, 0x3fcf_b64e_5586_7ea4),
        (Model::Queue, 0x94b7_3b3b_ad50_122f),
        (Model::Counter, 0x3171_898d_9f95_fa42),
        (Model::UniqueIds, 0x0f73_d592_8929_a3f6),
        (Model::CasRegister, 0x19eb_2cf3_fda2_964a),
        (Model::Kv, 0xdb0d_98d0_e015_5ce4),
        (Model::Ping, 0x046e_24be_2ea5_32ef),
        (Model::Mutex, 0x00bc_ac4b_cc87_45ec),
        (Model::ListAppend, 0x9dea_3de7_17b3_44fc),
        (Model::RwRegister, 0x08fc_d50f_c1e3_1556),
        (Model::Bank, 0x7dd8_ec5e_2d0f_4aa3),
        (Model::Log, 0xe1ae_3b10_a920_d0b7),
    ];
    assert_eq!(released.map(|(model, _)| (model, fingerprint(model))), released);
}
