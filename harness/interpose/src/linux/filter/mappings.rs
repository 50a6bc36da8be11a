//! The filter's rules for memory mappings.

use super::trap_if;
use crate::bpf::rule;
use libc::*;

pub(super) fn rules() -> Vec<Vec<sock_filter>> {
    vec![
        rule(&[SYS_mmap], &trap_if(3, BPF_JSET, MAP_ANONYMOUS as u32, false)),
        rule(&[SYS_msync], &trap_if(2, BPF_JSET, MS_SYNC as u32, true)),
    ]
}
