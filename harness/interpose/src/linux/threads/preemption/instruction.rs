//! Finds the instruction `lock cmpxchg` in x86_64 code, and performs it for an interrupted thread.
//!
//! The search does not decode whole functions, so the same bytes could be part of a constant or of
//! an offset. A breakpoint there would change the program. A match must therefore also look as
//! compilers write the instruction, and anything unusual is left out.

use libc::*;
use std::arch::asm;

/// The prefix `lock`.
pub(super) const LOCK: u8 = 0xf0;

/// The prefix that makes the operands 16 bits wide.
const OPERAND_SIZE: u8 = 0x66;

/// The bits of the prefix REX: 64-bit operands, and the fourth bit of three register numbers.
const REX_W: u8 = 8;
const REX_R: u8 = 4;
const REX_X: u8 = 2;
const REX_B: u8 = 1;

/// The flags that a comparison sets.
const ARITHMETIC_FLAGS: i64 = 0x8d5;

/// The most `mov` instructions between the exchange and the use of its result.
const MOVES_MAX: usize = 3;

/// By the number of a register in machine code: its index in the context of a signal.
#[rustfmt::skip]
const REGISTERS: [c_int; 16] = [
    REG_RAX, REG_RCX, REG_RDX, REG_RBX, REG_RSP, REG_RBP, REG_RSI, REG_RDI,
    REG_R8, REG_R9, REG_R10, REG_R11, REG_R12, REG_R13, REG_R14, REG_R15,
];

#[derive(Debug, PartialEq, Eq)]
pub(super) struct CompareExchange {
    pub address: usize,
    length: usize,
    width: Width,
    operands: Operands,
}

#[derive(Debug, PartialEq, Eq)]
enum Width {
    Bits8,
    Bits32,
    Bits64,
}

/// A register and a place in memory. Registers are indices in the context of a signal.
#[derive(Debug, PartialEq, Eq)]
struct Operands {
    register: c_int,
    base: Option<c_int>,
    /// With the factor by which it is multiplied.
    index: Option<(c_int, i64)>,
    displacement: i64,
}

/// The instructions in this code, in order.
pub(super) fn find_all(code: &[u8]) -> Vec<CompareExchange> {
    let mut found = Vec::new();
    let mut from = 0;
    while let Some(offset) = next_lock_prefix(code, from) {
        found.extend(decode(code, offset));
        from = offset + 1;
    }
    found
}

/// An unoptimised loop would take a long time over many megabytes.
fn next_lock_prefix(code: &[u8], from: usize) -> Option<usize> {
    let rest = &code[from..];
    // SAFETY: the call reads only the slice.
    let found = unsafe { memchr(rest.as_ptr().cast(), LOCK.into(), rest.len()) };
    (!found.is_null()).then(|| found as usize - code.as_ptr() as usize)
}

fn decode(code: &[u8], offset: usize) -> Option<CompareExchange> {
    let (before, bytes) = code.split_at(offset);
    let (rex, opcode) = split_rex(&bytes[1..]);
    let (width, rest) = match opcode {
        [0x0f, 0xb0, rest @ ..] => (Width::Bits8, rest),
        [0x0f, 0xb1, rest @ ..] if rex & REX_W != 0 => (Width::Bits64, rest),
        [0x0f, 0xb1, rest @ ..] if before.last() != Some(&OPERAND_SIZE) => (Width::Bits32, rest),
        _ => return None,
    };
    let (operands, after) = memory_operands(rex, rest)?;
    // RAX holds the expected value, so it is never the new one. That rules out every offset which
    // has these bytes. Without REX, some numbers of byte registers mean AH and the like.
    let is_high_byte = width == Width::Bits8 && rex == 0 && rest[0] & 0b100_000 != 0;
    let is_usual = operands.register != REG_RAX && !is_high_byte;
    (is_usual && uses_zero_flag(after) && !ends_in_wide_constant(before)).then(|| CompareExchange {
        address: bytes.as_ptr() as usize,
        length: bytes.len() - after.len(),
        width,
        operands,
    })
}

/// The prefix REX, or 0 if there is none, and the bytes after it.
fn split_rex(bytes: &[u8]) -> (u8, &[u8]) {
    match bytes {
        [rex @ 0x40..=0x4f, rest @ ..] => (*rex, rest),
        _ => (0, bytes),
    }
}

/// Decodes the bytes ModRM and SIB and the displacement, and also returns the bytes after them.
/// `None` if both operands are registers.
fn memory_operands(rex: u8, bytes: &[u8]) -> Option<(Operands, &[u8])> {
    let (modrm, mut rest) = bytes.split_first()?;
    let mode = modrm >> 6;
    let mut base_bits = modrm & 7;
    let mut index = None;
    let has_sib = base_bits == 4;
    if has_sib {
        let sib;
        (sib, rest) = rest.split_first()?;
        base_bits = sib & 7;
        let scaled = register(sib >> 3, rex & REX_X);
        index = (scaled != REG_RSP).then_some((scaled, 1 << (sib >> 6)));
    }
    let has_base_register = mode != 0 || base_bits != 5;
    let base = if has_base_register {
        Some(register(base_bits, rex & REX_B))
    } else {
        (!has_sib).then_some(REG_RIP)
    };
    let (displacement, rest) = match mode {
        0 if has_base_register => (0, rest),
        1 => rest.split_first().map(|(byte, rest)| (i64::from(*byte as i8), rest))?,
        0 | 2 => {
            rest.split_first_chunk().map(|(word, rest)| (i32::from_le_bytes(*word).into(), rest))?
        }
        _ => return None,
    };
    Some((
        Operands { register: register(modrm >> 3, rex & REX_R), base, index, displacement },
        rest,
    ))
}

fn register(bits: u8, extension: u8) -> c_int {
    REGISTERS[usize::from(bits & 7) + if extension == 0 { 0 } else { 8 }]
}

/// Whether this code asks if the exchange has succeeded, after at most a few moves.
fn uses_zero_flag(mut code: &[u8]) -> bool {
    for _ in 0..=MOVES_MAX {
        let (rex, opcode) = split_rex(code);
        let after_move = match opcode {
            // These are `je`, `jne`, and the same conditions of `cmov` and `set`.
            [0x74 | 0x75, ..] | [0x0f, 0x44 | 0x45 | 0x84 | 0x85 | 0x94 | 0x95, ..] => return true,
            // These are `mov` and `lea`: between registers, with memory, and of a constant.
            [0x88..=0x8b, 0xc0..=0xff, rest @ ..] => Some(rest),
            [0x88..=0x8b | 0x8d, rest @ ..] => memory_operands(rex, rest).map(|(_, rest)| rest),
            [0xb8..=0xbf, rest @ ..] => rest.get(if rex & REX_W == 0 { 4 } else { 8 }..),
            _ => None,
        };
        let Some(rest) = after_move else { return false };
        code = rest;
    }
    false
}

/// Whether the byte after this code may belong to the 64-bit constant of a `mov`.
fn ends_in_wide_constant(code: &[u8]) -> bool {
    let last = &code[code.len().saturating_sub(9)..];
    last.windows(2).any(|pair| matches!(pair, [0x48 | 0x49, 0xb8..=0xbf]))
}

impl CompareExchange {
    /// Does what the instruction does, atomically, and moves the thread to the next one.
    ///
    /// # Safety
    /// The registers must be those of a thread that was about to execute it.
    pub unsafe fn perform(&self, registers: &mut [greg_t]) {
        let Operands { register, base, index, displacement } = self.operands;
        // An address that is relative to RIP counts from the next instruction.
        registers[REG_RIP as usize] = (self.address + self.length) as i64;
        let base = base.map_or(0, |base| registers[base as usize]);
        let offset =
            index.map_or(0, |(index, scale)| registers[index as usize].wrapping_mul(scale));
        let place = base.wrapping_add(offset).wrapping_add(displacement);
        let new = registers[register as usize];
        let flags: i64;
        // The functions of std would run into breakpoints.
        macro_rules! exchange {
            ($instruction:literal) => {
                asm!(
                    $instruction,
                    "pushfq",
                    "pop {flags}",
                    place = in(reg) place,
                    new = in(reg) new,
                    flags = out(reg) flags,
                    inout("rax") registers[REG_RAX as usize],
                )
            };
        }
        // SAFETY: the thread itself would have made the same access.
        unsafe {
            match self.width {
                Width::Bits8 => exchange!("lock cmpxchg [{place}], {new:l}"),
                Width::Bits32 => exchange!("lock cmpxchg [{place}], {new:e}"),
                Width::Bits64 => exchange!("lock cmpxchg [{place}], {new:r}"),
            }
        }
        let others = registers[REG_EFL as usize] & !ARITHMETIC_FLAGS;
        registers[REG_EFL as usize] = others | flags & ARITHMETIC_FLAGS;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const ZERO_FLAG: i64 = 0x40;

    #[test]
    fn an_exchange_succeeds_only_with_the_expected_value() {
        // lock cmpxchg [r12 + 4 * rdx - 4], r9d; mov ecx, eax; sete al
        let code = [0xf0, 0x45, 0x0f, 0xb1, 0x4c, 0x94, 0xfc, 0x89, 0xc1, 0x0f, 0x94, 0xc0];
        let [instruction] = &find_all(&code)[..] else { panic!("there is one") };
        let mut words = [1_u32, 2, 3];
        let mut registers = [0; 23];
        registers[REG_R12 as usize] = words.as_mut_ptr() as i64;
        registers[REG_RDX as usize] = 2;
        registers[REG_R9 as usize] = 7;
        // The first attempt expects 0, and leaves the actual value in RAX for the second.
        for (expected, flag) in [([1, 2, 3], 0), ([1, 7, 3], ZERO_FLAG)] {
            // SAFETY: the registers point to the second word.
            unsafe { instruction.perform(&mut registers) };
            assert_eq!(words, expected);
            assert_eq!(registers[REG_EFL as usize] & ZERO_FLAG, flag);
        }
        assert_eq!(registers[REG_RIP as usize], code.as_ptr() as i64 + 7);
    }

    #[test]
    fn the_same_bytes_within_other_instructions_are_left_alone() {
        for (what, code) in [
            ("an offset", &[0x48, 0x8d, 0x05, 0xf0, 0x0f, 0xb1, 0x00, 0x75, 0x02][..]),
            ("a constant", &[0xb8, 0xf0, 0x0f, 0xb1, 0x0a, 0xc3]),
            ("a wide constant", &[0x48, 0xb8, 0x01, 0xf0, 0x0f, 0xb1, 0x0a, 0x75, 0x02, 0x03]),
            ("16-bit operands", &[0x66, 0xf0, 0x0f, 0xb1, 0x0a, 0x75, 0x02]),
            ("the end of the code", &[0xf0, 0x0f, 0xb1, 0x0d, 0x00]),
        ] {
            assert_eq!(find_all(code), [], "{what}");
        }
    }
}
