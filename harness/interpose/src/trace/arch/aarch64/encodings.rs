//! Decodes instructions of aarch64. The names of the groups and of their fields are those of the
//! chapter "A64 instruction set encoding" in Arm's manual.

use super::Written;

/// The largest store that is decoded is that of a pair of vector registers.
pub const WRITTEN_BYTES: usize = 32;

/// A group of instructions: a mask, and the bits that they have under it.
type Group = (u32, u32);

const DATA_IMMEDIATE: Group = (0x1c00_0000, 0x1000_0000);
const DATA_IN_REGISTERS: Group = (0x0a00_0000, 0x0a00_0000);
const BRANCH_OR_SYSTEM: Group = (0x1c00_0000, 0x1400_0000);
const EXCEPTION: Group = (0xff00_0000, 0xd400_0000);
const SYSTEM: Group = (0xff00_0000, 0xd500_0000);
const HINT_OR_BARRIER: Group = (0xffff_e000, 0xd503_2000);
const READ_SYSTEM_REGISTER: Group = (0xfff0_0000, 0xd530_0000);
const LOAD_LITERAL: Group = (0x3b00_0000, 0x1800_0000);
const EXCLUSIVE_OR_ORDERED: Group = (0x3f00_0000, 0x0800_0000);
const EXCLUSIVE: Group = (0x3f80_0000, 0x0800_0000);
const COMPARE_AND_SWAP_PAIR: Group = (0xbfa0_0000, 0x0820_0000);
const PAIR: Group = (0x3a00_0000, 0x2800_0000);
const UNSIGNED_OFFSET: Group = (0x3b00_0000, 0x3900_0000);
const UNSCALED_OFFSET: Group = (0x3b20_0000, 0x3800_0000);
const REGISTER_OFFSET: Group = (0x3b20_0c00, 0x3820_0800);
const ATOMIC_ARITHMETIC: Group = (0x3f20_8c00, 0x3820_0000);
/// `swp` and `ldapr`.
const ATOMIC_SWAP_OR_LOAD: Group = (0x3f20_bc00, 0x3820_8000);

/// The value of the field for the mode of addressing if the offset is added after the access.
const POST_INDEXED: u32 = 1;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Counter {
    Ticks,
    Frequency,
}

fn is_in(code: u32, (mask, bits): Group) -> bool {
    code & mask == bits
}

fn field(code: u32, lowest: u32, bits: u32) -> u32 {
    code >> lowest & ((1 << bits) - 1)
}

fn signed_field(code: u32, lowest: u32, bits: u32) -> i64 {
    i64::from((code << (32 - lowest - bits)) as i32 >> (32 - bits))
}

/// What an `mrs` reads of the counter, and the number of the register that gets it.
pub fn counter_read(code: u32) -> Option<(Counter, usize)> {
    const CNTFRQ_EL0: u32 = 0xd53b_e000;
    const CNTVCT_EL0: u32 = 0xd53b_e040;
    const CNTVCTSS_EL0: u32 = 0xd53b_e0c0;

    let target = field(code, 0, 5);
    let counter = match code - target {
        CNTVCT_EL0 | CNTVCTSS_EL0 => Counter::Ticks,
        CNTFRQ_EL0 => Counter::Frequency,
        _ => return None,
    };
    Some((counter, target as usize))
}

/// `svc` and `brk` enter the kernel. An exclusive store fails after each single step, so its loop would
/// seem to have no effect.
pub fn can_step(code: u32) -> bool {
    let is_exclusive = is_in(code, EXCLUSIVE) && !is_in(code, COMPARE_AND_SWAP_PAIR);
    !is_exclusive && !is_in(code, EXCEPTION)
}

/// What an instruction may write with these `general` registers, of which the last is the stack pointer.
pub fn written_by(code: u32, general: &[u64; 32]) -> Written {
    let is = |group| is_in(code, group);
    let at = |offset| Written::At(general[field(code, 5, 5) as usize].wrapping_add_signed(offset));
    let is_vector = field(code, 26, 1) == 1;
    let size = field(code, 30, 2);
    // For a vector register, the upper bit of this field is part of the size.
    let operation = field(code, 22, 2);
    let is_load = if is_vector { operation & 1 == 1 } else { operation != 0 };

    if is(SYSTEM) {
        let is_harmless = is(HINT_OR_BARRIER) || is(READ_SYSTEM_REGISTER);
        if is_harmless { Written::Nothing } else { Written::Anywhere }
    } else if is(DATA_IMMEDIATE)
        || is(DATA_IN_REGISTERS)
        || is(BRANCH_OR_SYSTEM)
        || is(LOAD_LITERAL)
    {
        Written::Nothing
    } else if is(EXCLUSIVE_OR_ORDERED) || is(ATOMIC_ARITHMETIC) || is(ATOMIC_SWAP_OR_LOAD) {
        at(0)
    } else if is(PAIR) && operation & 1 == 1 {
        Written::Nothing
    } else if is(PAIR) {
        offset_of_stored_pair(code, is_vector).map_or(Written::Anywhere, at)
    } else if is_load && (is(UNSIGNED_OFFSET) || is(UNSCALED_OFFSET) || is(REGISTER_OFFSET)) {
        Written::Nothing
    } else if is(UNSIGNED_OFFSET) {
        let scale = if is_vector && operation == 2 { 4 } else { size };
        at(i64::from(field(code, 10, 12)) << scale)
    } else if is(UNSCALED_OFFSET) {
        at(if field(code, 10, 2) == POST_INDEXED { 0 } else { signed_field(code, 12, 9) })
    } else {
        Written::Anywhere
    }
}

fn offset_of_stored_pair(code: u32, is_vector: bool) -> Option<i64> {
    let scale = match (is_vector, field(code, 30, 2)) {
        (false, 0) => 2,
        (false, 2) => 3,
        (true, size @ 0..=2) => 2 + size,
        _ => return None,
    };
    Some(if field(code, 23, 2) == POST_INDEXED { 0 } else { signed_field(code, 15, 7) << scale })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Register N has the value N × 1000. The codes are those of the GNU assembler.
    #[test]
    fn a_store_is_followed_to_its_address_or_may_write_anywhere() {
        let general = std::array::from_fn(|number| number as u64 * 1000);
        let cases = [
            (0x9100_1020, "add x0, x1, #4", Written::Nothing),
            (0xca02_0020, "eor x0, x1, x2", Written::Nothing),
            (0x1e62_2820, "fadd d0, d1, d2", Written::Nothing),
            (0xb400_0000, "cbz x0, 1b", Written::Nothing),
            (0xd503_203f, "yield", Written::Nothing),
            (0xd503_3bbf, "dmb ish", Written::Nothing),
            (0xd53b_d040, "mrs x0, tpidr_el0", Written::Nothing),
            (0xf862_6820, "ldr x0, [x1, x2]", Written::Nothing),
            (0x39c0_0020, "ldrsb w0, [x1]", Written::Nothing),
            (0xa940_07e0, "ldp x0, x1, [sp]", Written::Nothing),
            (0x3dc0_0020, "ldr q0, [x1]", Written::Nothing),
            (0xf900_0820, "str x0, [x1, #16]", Written::At(1016)),
            (0x3900_0c40, "strb w0, [x2, #3]", Written::At(2003)),
            (0x3d80_0820, "str q0, [x1, #32]", Written::At(1032)),
            (0xb81f_c020, "stur w0, [x1, #-4]", Written::At(996)),
            (0xf800_8420, "str x0, [x1], #8", Written::At(1000)),
            (0xf81f_0fe0, "str x0, [sp, #-16]!", Written::At(30984)),
            (0xa9be_7bfd, "stp x29, x30, [sp, #-32]!", Written::At(30968)),
            (0x2901_0440, "stp w0, w1, [x2, #8]", Written::At(2008)),
            (0xad02_0440, "stp q0, q1, [x2, #64]", Written::At(2064)),
            (0xa881_0440, "stp x0, x1, [x2], #16", Written::At(2000)),
            (0x889f_fc60, "stlr w0, [x3]", Written::At(3000)),
            (0x88e0_7c41, "casa w0, w1, [x2]", Written::At(2000)),
            (0xf8e0_0081, "ldaddal x0, x1, [x4]", Written::At(4000)),
            (0xb860_8081, "swpl w0, w1, [x4]", Written::At(4000)),
            (0xf822_6820, "str x0, [x1, x2]", Written::Anywhere),
            (0x4c00_7020, "st1 {v0.16b}, [x1]", Written::Anywhere),
            (0xe400_e020, "st1b {z0.b}, p0, [x1]", Written::Anywhere),
            (0xd50b_7421, "dc zva, x1", Written::Anywhere),
            (0xd900_8020, "stlur x0, [x1, #8]", Written::Anywhere),
            (0x19c2_0420, "setp [x0]!, x1!, x2", Written::Anywhere),
        ];
        for (code, text, written) in cases {
            assert_eq!(written_by(code, &general), written, "{text}");
        }
        assert_eq!(WRITTEN_BYTES, 2 * size_of::<u128>());
    }

    #[test]
    fn exclusive_accesses_and_calls_are_not_stepped() {
        let cases = [
            (0xd400_0001, "svc #0", false),
            (0xd420_0020, "brk #1", false),
            (0x885f_fc20, "ldaxr w0, [x1]", false),
            (0x8802_fc20, "stlxr w2, w0, [x1]", false),
            (0xc87f_0440, "ldxp x0, x1, [x2]", false),
            (0x88df_fc20, "ldar w0, [x1]", true),
            (0x88e0_7c41, "casa w0, w1, [x2]", true),
            (0x4820_7c82, "casp x0, x1, x2, x3, [x4]", true),
            (0xd503_203f, "yield", true),
        ];
        for (code, text, is_stepped) in cases {
            assert_eq!(can_step(code), is_stepped, "{text}");
        }
    }

    #[test]
    fn each_read_of_the_counter_is_recognised() {
        let cases = [
            (0xd53b_e043, "mrs x3, cntvct_el0", Some((Counter::Ticks, 3))),
            (0xd53b_e0c0, "mrs x0, cntvctss_el0", Some((Counter::Ticks, 0))),
            (0xd53b_e01e, "mrs x30, cntfrq_el0", Some((Counter::Frequency, 30))),
            (0xd53b_d040, "mrs x0, tpidr_el0", None),
        ];
        for (code, text, read) in cases {
            assert_eq!(counter_read(code), read, "{text}");
        }
    }
}
