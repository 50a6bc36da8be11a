//! Finds the memory that an instruction of x86_64 may write.
//!
//! The answer may name too much, but never too little. An operand in memory counts although it may
//! only be read, and any instruction that is not listed here may write anywhere.

use super::Place;
use crate::trace::arch::Written;

/// No instruction is longer than this.
pub const INSTRUCTION_BYTES: usize = 15;

/// The listed instructions write at most 16 bytes. An address that is relative to the end of the
/// instruction is taken without the constant that may follow it, which has up to 4 bytes.
pub const WRITTEN_BYTES: usize = 20;

/// What an opcode may write besides registers.
enum Kind {
    Nothing,
    /// It pushes one word.
    Stack,
    /// The operand that its ModRM byte describes.
    Operand,
    Unknown,
}

/// What the instruction at the start of `code` may write if it is executed at this place.
pub fn written_by(code: &[u8], place: &Place) -> Written {
    decode(code, place).unwrap_or(Written::Anywhere)
}

fn decode(code: &[u8], place: &Place) -> Option<Written> {
    let is_prefix = |byte: &&u8| matches!(byte, 0x2e | 0x3e | 0x64..=0x66 | 0xf0 | 0xf2 | 0xf3);
    let (prefixes, rest) = code.split_at(code.iter().take_while(is_prefix).count());
    let (rex, rest) = match rest {
        [rex @ 0x40..=0x4f, rest @ ..] => (*rex, rest),
        _ => (0, rest),
    };
    let (kind, rest) = match rest {
        [0x0f, opcode, rest @ ..] => (kind_after_escape(*opcode, *rest.first()?), rest),
        [opcode, rest @ ..] => (kind_of(*opcode, *rest.first()?), rest),
        [] => return None,
    };
    match kind {
        Kind::Nothing => Some(Written::Nothing),
        Kind::Stack => Some(Written::At(place.general[Place::STACK_POINTER].wrapping_sub(8))),
        Kind::Operand if is_register(*rest.first()?) => Some(Written::Nothing),
        Kind::Operand => {
            let modrm_at = place.address + (code.len() - rest.len()) as u64;
            let offset = operand_offset(rest, rex, modrm_at, place)?;
            Some(Written::At(segment_base(prefixes, place)?.wrapping_add(offset)))
        }
        Kind::Unknown => None,
    }
}

/// The kind of an opcode of one byte. For a few, the byte after it selects the operation.
fn kind_of(opcode: u8, next: u8) -> Kind {
    match opcode {
        // add, or, adc, sbb, and, sub, xor and cmp: with an operand, or with a constant.
        0x00..=0x3f if opcode & 7 < 4 => Kind::Operand,
        0x00..=0x3f if opcode & 7 < 6 => Kind::Nothing,
        // push and call.
        0x50..=0x57 | 0x68 | 0x6a | 0xe8 => Kind::Stack,
        // pop, jumps, lea, nop and pause, conversions, test and mov with a constant, ret and leave.
        0x58..=0x5f | 0x70..=0x7f | 0xe9 | 0xeb | 0x8d | 0x90..=0x99 => Kind::Nothing,
        0xa8 | 0xa9 | 0xb0..=0xbf | 0xc2 | 0xc3 | 0xc9 => Kind::Nothing,
        // Arithmetic, test, xchg, mov and shifts.
        0x63 | 0x69 | 0x6b | 0x80 | 0x81 | 0x83..=0x8b | 0xf6 | 0xf7 | 0xfe => Kind::Operand,
        0xc0 | 0xc1 | 0xc6 | 0xc7 | 0xd0..=0xd3 => Kind::Operand,
        0xff => match next >> 3 & 7 {
            // inc and dec; call and push; jmp.
            0 | 1 => Kind::Operand,
            2 | 6 => Kind::Stack,
            4 => Kind::Nothing,
            _ => Kind::Unknown,
        },
        _ => Kind::Unknown,
    }
}

/// The kind of an opcode that follows the byte 0x0f.
fn kind_after_escape(opcode: u8, next: u8) -> Kind {
    match opcode {
        // Prefetches, long nops and endbr64, jumps, bt and bswap.
        0x0d | 0x18 | 0x1e | 0x1f | 0x80..=0x8f | 0xa3 | 0xc8..=0xcf => Kind::Nothing,
        // Fences. With an operand in memory, this is xsave or a relative of it.
        0xae if is_register(next) => Kind::Nothing,
        // cmov, set, imul, cmpxchg, movzx, movsx, tests of bits and xadd. The forms of bts, btr and
        // btc that take the number of the bit from a register are left out: they reach far.
        0x40..=0x4f | 0x90..=0x9f | 0xaf..=0xb1 | 0xb6..=0xb8 | 0xba | 0xbc..=0xc1 => Kind::Operand,
        // Moves and arithmetic of SSE.
        0x10..=0x17 | 0x28..=0x2f | 0x50..=0x76 | 0x7e | 0x7f | 0xd6 | 0xef => Kind::Operand,
        _ => Kind::Unknown,
    }
}

fn is_register(modrm: u8) -> bool {
    modrm >> 6 == 3
}

/// The base of the segment that the prefixes select; `None` if they name several.
fn segment_base(prefixes: &[u8], place: &Place) -> Option<u64> {
    let mut segments = prefixes.iter().filter(|byte| matches!(byte, 0x2e | 0x3e | 0x64 | 0x65));
    let base = match segments.next() {
        Some(0x64) => place.fs_base,
        Some(0x65) => place.gs_base,
        _ => 0,
    };
    segments.next().is_none().then_some(base)
}

/// The offset in its segment of an operand in memory. `bytes` start with the ModRM byte, whose
/// address is `modrm_at`.
fn operand_offset(bytes: &[u8], rex: u8, modrm_at: u64, place: &Place) -> Option<u64> {
    // In the place of a register's number, these two select other forms of an address.
    const HAS_SIB: u8 = 4;
    const NO_BASE: u8 = 5;

    let (modrm, mut rest) = bytes.split_first()?;
    let mode = modrm >> 6;
    let mut base = modrm & 7;
    if mode == 0 && base == NO_BASE {
        let end = modrm_at + 5;
        return Some(end.wrapping_add_signed(i32::from_le_bytes(*rest.first_chunk()?).into()));
    }
    let mut offset: u64 = 0;
    if base == HAS_SIB {
        let sib = *rest.split_off_first()?;
        let index = usize::from(sib >> 3 & 7 | (rex & 2) << 2);
        // The stack pointer cannot be an index, so its number stands for none.
        if index != Place::STACK_POINTER {
            offset = place.general[index] << (sib >> 6);
        }
        base = sib & 7;
    }
    let has_base = mode != 0 || base != NO_BASE;
    if has_base {
        offset = offset.wrapping_add(place.general[usize::from(base | (rex & 1) << 3)]);
    }
    let displacement = match mode {
        0 if has_base => 0,
        1 => i32::from(*rest.first()? as i8),
        _ => i32::from_le_bytes(*rest.first_chunk()?),
    };
    Some(offset.wrapping_add_signed(displacement.into()))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Decodes an instruction at 0x7000, where register number n holds 0x100 × (n + 1).
    fn written(hex: &str) -> Written {
        let general = std::array::from_fn(|number| 0x100 * (number as u64 + 1));
        let place = Place { address: 0x7000, general, fs_base: 0x9_0000, ..Place::default() };
        let mut code = Vec::from_iter(hex.split(' ').map(|it| u8::from_str_radix(it, 16).unwrap()));
        code.resize(INSTRUCTION_BYTES, 0);
        written_by(&code, &place)
    }

    #[test]
    fn each_form_of_an_address_is_found() {
        for (instruction, hex, address) in [
            ("mov %eax,(%rbx)", "89 03", 0x400),
            ("incq -8(%rbp)", "48 ff 45 f8", 0x600 - 8),
            ("mov %rax,0x1000(%r13)", "49 89 85 00 10 00 00", 0xe00 + 0x1000),
            ("mov %eax,(%rsp)", "89 04 24", 0x500),
            ("mov %eax,(%r12)", "41 89 04 24", 0xd00),
            ("mov %eax,4(%rdi,%r12,8)", "42 89 44 e7 04", 0x800 + 8 * 0xd00 + 4),
            ("mov %eax,0x10(,%rcx,4)", "89 04 8d 10 00 00 00", 4 * 0x200 + 0x10),
            ("mov %eax,0(%r13,%rax)", "41 89 44 05 00", 0xe00 + 0x100),
            ("incl %fs:-4", "64 ff 04 25 fc ff ff ff", 0x9_0000 - 4),
            ("lock cmpxchg %edx,0x20(%rip)", "f0 0f b1 15 20 00 00 00", 0x7008 + 0x20),
            ("movl $1,0x20(%rip)", "c7 05 20 00 00 00 01 00 00 00", 0x700a + 0x20 - 4),
            ("movups %xmm0,(%rsi)", "0f 11 06", 0x700),
            ("push %r15", "41 57", 0x500 - 8),
            ("call *8(%rax)", "ff 50 08", 0x500 - 8),
        ] {
            assert_eq!(written(hex), Written::At(address), "{instruction}");
        }
    }

    #[test]
    fn the_usual_instructions_of_a_spin_write_nothing() {
        for (instruction, hex) in [
            ("pause", "f3 90"),
            ("test %eax,%eax", "85 c0"),
            ("je", "74 f6"),
            ("ret", "c3"),
            ("mfence", "0f ae f0"),
            ("endbr64", "f3 0f 1e fa"),
            ("cs nopw 0(%rax,%rax)", "66 2e 0f 1f 84 00 00 00 00 00"),
        ] {
            assert_eq!(written(hex), Written::Nothing, "{instruction}");
        }
    }

    #[test]
    fn an_instruction_that_may_write_beyond_its_operand_is_not_trusted() {
        for (instruction, hex) in [
            ("rep stosb", "f3 aa"),
            ("movsq", "48 a5"),
            ("bts %rax,(%rbx)", "48 0f ab 03"),
            ("xsave (%rax)", "0f ae 20"),
            ("pop (%rsp)", "8f 04 24"),
            ("movabs %eax,0x1000", "a3 00 10 00 00 00 00 00 00"),
            ("mov %eax,(%ebx)", "67 89 03"),
            ("vmovdqu %ymm0,(%rax)", "c5 fe 7f 00"),
            ("maskmovdqu %xmm1,%xmm0", "66 0f f7 c1"),
            ("enter $8,$0", "c8 08 00 00"),
        ] {
            assert_eq!(written(hex), Written::Anywhere, "{instruction}");
        }
    }
}
