//! Seamless redundancy: PRP and HSR (IEC 62439-3), and FRER (IEEE 802.1CB).
//!
//! The sender numbers each frame and sends it on two paths. The receiver passes the first copy and
//! discards the second. Nothing is detected, switched over or repeated.
//!
//! ```text
//!                  ┌─▶ lan-a ─┐
//! client ─▶ sender ┤          ├─▶ receiver ─▶ application
//!                  └─▶ lan-b ─┘
//! ```
//!
//! Sources:
//! - Linux's duplicate discard and its constants, `hsr_framereg.c` and `hsr_main.h` in
//!   <https://github.com/torvalds/linux/tree/master/net/hsr>. The bitmap came with
//!   <https://git.kernel.org/linus/415e6367512b>.
//! - The vector recovery algorithm as <https://github.com/EricssonResearch/xdpfrer> documents it,
//!   with the defaults of Microchip's switches:
//!   <https://onlinedocs.microchip.com/oxy/GUID-0E80C6A3-9BB0-4A8B-8AEB-8D56C51607B4-en-US-2/GUID-829A5E01-001E-409D-AF67-9B2E5449F80D.html>.
//! - The bug `never-forgets`: Linux had no EntryForgetTime until
//!   <https://git.kernel.org/linus/f17641140112>.

mod discard;
mod nodes;

use aftermath_sim::{OptionDoc, OptionKind, Options, ServiceEntry, System, service_with_options};
use discard::{Bitmap, MAX_HISTORY_LENGTH, Vector, Watermark};
use std::io::{Error, Result};
use std::time::Duration;

const LANS: [&str; 2] = ["lan-a", "lan-b"];

const OPTIONS: &[OptionDoc] = &[
    OptionDoc {
        name: "paths",
        kind: OptionKind::Number(1, LANS.len() as u64),
        default: "2",
        doc: "The number of LANs that carry each frame; 1 is a network without redundancy.",
    },
    OptionDoc {
        name: "skew",
        kind: OptionKind::Duration,
        default: "0ms",
        doc: "How much longer a frame takes through lan-b than through lan-a.",
    },
    OptionDoc {
        name: "discard",
        kind: OptionKind::Choice(&["bitmap", "watermark", "vector"]),
        default: "bitmap",
        doc: "Duplicate discard: Linux's sparse bitmap, its earlier watermark, or FRER's vector.",
    },
    OptionDoc {
        name: "entry_forget_time",
        kind: OptionKind::Duration,
        default: "400ms",
        doc: "EntryForgetTime: how long the watermark, or a block of the bitmap, is remembered.",
    },
    OptionDoc {
        name: "history_length",
        kind: OptionKind::Number(2, MAX_HISTORY_LENGTH),
        default: "2",
        doc: "frerSeqRcvyHistoryLength: the vector discards frames this far ahead or behind.",
    },
    OptionDoc {
        name: "reset_timeout",
        kind: OptionKind::Duration,
        default: "1s",
        doc: "frerSeqRcvyResetMSec: the vector takes any frame once none has passed for this long.",
    },
    OptionDoc {
        name: "node_reboot_interval",
        kind: OptionKind::Duration,
        default: "0ms",
        doc: "NodeRebootInterval: the sender's silence after each start; 500 ms in IEC 62439-3.",
    },
    OptionDoc {
        name: "bug",
        kind: OptionKind::Choice(&["none", "never-forgets"]),
        default: "none",
        doc: "A known bug: the watermark has no EntryForgetTime, as in Linux until 2021.",
    },
];

/// The service `seamless-model`.
pub fn service() -> ServiceEntry {
    service_with_options("seamless-model", OPTIONS, |system: &mut System| {
        system.shared_globals();
        let options = system.options().clone();
        let lans = &LANS[..options.number("paths") as usize];
        let reboot_interval = duration(&options, "node_reboot_interval");
        system.host("sender", move |_| nodes::sender(lans, reboot_interval));
        for (lan, delay) in lans.iter().zip([Duration::ZERO, duration(&options, "skew")]) {
            system.host(lan, move |_| nodes::lan(delay));
        }
        system.host("receiver", move |_| receiver(options.clone()));
        system.source("client", nodes::client).sink("application", nodes::application);
    })
}

async fn receiver(options: Options) -> Result<()> {
    let forget_time = duration(&options, "entry_forget_time");
    match (options.choice("discard"), options.choice("bug")) {
        ("bitmap", "none") => nodes::receiver(Bitmap::new(forget_time)).await,
        ("watermark", "none") => nodes::receiver(Watermark::new(forget_time)).await,
        ("watermark", "never-forgets") => nodes::receiver(Watermark::new(Duration::MAX)).await,
        ("vector", "none") => {
            let reset_timeout = duration(&options, "reset_timeout");
            nodes::receiver(Vector::new(options.number("history_length"), reset_timeout)).await
        }
        (discard, bug) => Err(Error::other(format!(
            "the {discard} does not have the bug `{bug}`; set the option `discard` to `watermark`"
        ))),
    }
}

fn duration(options: &Options, name: &str) -> Duration {
    Duration::from_nanos(options.duration(name).expect("every option has a default"))
}
