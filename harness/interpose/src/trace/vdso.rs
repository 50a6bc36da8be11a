//! Reading the clock. Programs do that in the vDSO, without a system call. So each new program gets
//! its vDSO rewritten, before it has looked at it: the symbols then lead to code that asks the
//! kernel and applies the [`Clock`]. That code takes the place of the section headers, which no
//! running program reads.

use super::clock::Clock;
use super::tracee::Tracee;
use std::fs::{self, File};
use std::io;
use std::os::unix::fs::FileExt;

/// In the sixth argument, it lets a `clock_gettime` of that code pass the filter.
pub(super) const OWN_CALL: u32 = 0x0af7_c10c;

/// The code starts with its data: the offset of the clock in use, and two clocks. The other one is
/// written first.
const SLOTS: [u64; 2] = [8, 48];

/// The functions, with their offsets in the code.
const FUNCTIONS: [(&str, u64); 3] = [("clock_gettime", 96), ("gettimeofday", 104), ("time", 112)];
pub(super) const CODE_BYTES: usize = 512;

/// The start of the code: [`FUNCTIONS`], on top of a `clock_gettime` at the label 21.
#[cfg(target_arch = "x86_64")]
macro_rules! entries {
    () => {
        concat!(
            "20: .org 20b + 96\n",
            "    jmp 21f\n",
            "    .org 20b + 104\n",
            "    jmp 28f\n",
            "    .org 20b + 112\n",
            // time(rdi)
            "    push rdi; sub rsp, 16; xor edi, edi; mov rsi, rsp; call 21f\n",
            "    pop rax; pop rcx; pop rdi; test rdi, rdi; jz 2f; mov [rdi], rax\n",
            "2:  ret\n",
            // gettimeofday(rdi, rsi)
            "28: test rsi, rsi; jz 2f; mov qword ptr [rsi], 0\n",
            "2:  push rdi; sub rsp, 16; xor edi, edi; mov rsi, rsp; call 21f\n",
            "    pop r8; pop rax; pop rdi; test rdi, rdi; jz 2f\n",
            "    mov [rdi], r8; xor edx, edx; mov ecx, 1000; div rcx; mov [rdi + 8], rax\n",
            "2:  xor eax, eax; ret\n",
        )
    };
}
#[cfg(all(target_arch = "x86_64", target_env = "gnu"))]
pub(super) use entries;

#[cfg(target_arch = "x86_64")]
std::arch::global_asm!(
    ".pushsection .rodata.aftermath_vdso, \"a\"",
    ".balign 16",
    ".globl aftermath_vdso_code",
    ".hidden aftermath_vdso_code",
    "aftermath_vdso_code:",
    entries!(),
    // clock_gettime(edi, rsi). A coarse clock becomes the fine one, or drift would turn it back.
    "21: movsxd rdi, edi; lea eax, [rdi - 5]; cmp eax, 1; cmovbe edi, eax",
    "    mov r9d, {own}; mov eax, 228; syscall; test rax, rax; jnz 27f",
    // Clocks of CPU time stay as they are.
    "    cmp edi, 11; ja 27f; mov ecx, 0xb93; bt ecx, edi; jnc 27f",
    "    lea r8, [rip + 20b]; add r8, [r8]",
    "    imul r10, [rsi], 1000000000; add r10, [rsi + 8]; mov rdx, r10",
    // Only wall clocks have the step.
    "    mov ecx, 0x901; bt ecx, edi; jnc 2f; add r10, [r8]",
    "2:  add r10, [r8 + 8]; mov rax, [r8 + 24]; or rax, [r8 + 32]; jz 26f",
    // Drift counts from the anchor, on the monotonic clock.
    "    cmp edi, 1; je 2f",
    "    push rsi; sub rsp, 16; mov edi, 1; mov rsi, rsp; mov eax, 228; syscall",
    "    pop rdx; pop rax; pop rsi; imul rdx, rdx, 1000000000; add rdx, rax",
    "2:  sub rdx, [r8 + 16]; mov rax, [r8 + 32]; cmovs rax, [r8 + 24]",
    "    imul rdx; mov ecx, 1000000; idiv rcx; add r10, rax",
    "26: mov rax, r10; cqo; mov ecx, 1000000000; idiv rcx",
    "    mov [rsi], rax; mov [rsi + 8], rdx; xor eax, eax",
    "27: xor r9d, r9d; ret",
    "    .org aftermath_vdso_code + {bytes}",
    ".popsection",
    own = const OWN_CALL,
    bytes = const CODE_BYTES,
);

#[cfg(target_arch = "x86_64")]
fn code() -> &'static [u8; CODE_BYTES] {
    // SAFETY: the assembly above defines it, with this length.
    unsafe extern "C" {
        safe static aftermath_vdso_code: [u8; CODE_BYTES];
    }
    &aftermath_vdso_code
}

#[cfg(not(target_arch = "x86_64"))]
fn code() -> &'static [u8; CODE_BYTES] {
    unreachable!("the tracer rejects clocks on this architecture")
}

/// The rewritten vDSO.
pub(super) struct Vdso {
    image: Vec<u8>,
    /// The index of the slot in use.
    slot: usize,
}

impl Vdso {
    /// Makes it from that of this process.
    pub fn new() -> io::Result<Vdso> {
        Vdso::with(code(), &[])
    }

    /// The same with other code, and without the `hidden` functions.
    pub fn with(code: &[u8; CODE_BYTES], hidden: &[&str]) -> io::Result<Vdso> {
        let missing = || io::Error::other("the kernel has no vDSO");
        let maps = fs::read("/proc/self/maps")?;
        let maps = String::from_utf8_lossy(&maps);
        let line = maps.lines().find(|line| line.ends_with("[vdso]")).ok_or_else(missing)?;
        let mut numbers = line.split(['-', ' ']).map(|hex| u64::from_str_radix(hex, 16).ok());
        let (start, end) =
            numbers.next().flatten().zip(numbers.next().flatten()).ok_or_else(missing)?;
        let mut image = vec![0; (end - start) as usize];
        File::open("/proc/self/mem")?.read_exact_at(&mut image, start)?;
        rewrite(&mut image, code, hidden)
            .ok_or_else(|| io::Error::other("the kernel's vDSO has no free space"))?;
        Ok(Vdso { image, slot: 0 })
    }

    /// Makes [`Vdso::set_clock`] write to the slot that no process reads.
    pub fn switch_slot(&mut self) {
        self.slot ^= 1;
    }

    /// Gives it to a process that has just loaded its program.
    pub fn install(&self, tracee: Tracee) -> io::Result<()> {
        let (memory, base) = open(tracee)?;
        memory.write_all_at(&self.image, base)
    }

    /// Writes to the start of the code in a process, and returns the address of that.
    #[cfg(all(target_arch = "aarch64", target_env = "gnu"))]
    pub fn write_data(&self, tracee: Tracee, bytes: &[u8]) -> io::Result<u64> {
        let (memory, base) = open(tracee)?;
        let code = base + (self.image.len() - CODE_BYTES) as u64;
        memory.write_all_at(bytes, code).map(|()| code)
    }

    pub fn set_clock(&self, tracee: Tracee, clock: Clock) -> io::Result<()> {
        let (memory, base) = open(tracee)?;
        let data = base + (self.image.len() - CODE_BYTES) as u64;
        let slot = SLOTS[self.slot];
        memory.write_all_at(clock.words().map(i64::to_ne_bytes).as_flattened(), data + slot)?;
        memory.write_all_at(&[slot as u8], data)
    }
}

/// The memory of a process, and the address of its vDSO.
fn open(tracee: Tracee) -> io::Result<(File, u64)> {
    let base = auxiliary(tracee, libc::AT_SYSINFO_EHDR as usize)?;
    Ok((File::options().write(true).open(tracee.file("mem"))?, base))
}

/// A value of the auxiliary vector of a process.
pub(super) fn auxiliary(tracee: Tracee, key: usize) -> io::Result<u64> {
    let vector = fs::read(tracee.file("auxv"))?;
    let (pairs, _) = vector.as_chunks::<16>();
    let pair = pairs.iter().find(|pair| number(*pair, 0, 8) == Some(key));
    // The vector of a process that is exiting is empty.
    Ok(pair.and_then(|pair| number(pair, 8, 8)).ok_or(io::ErrorKind::NotFound)? as u64)
}

fn number(bytes: &[u8], at: usize, length: usize) -> Option<usize> {
    let bytes = bytes.get(at..at + length)?;
    Some(bytes.iter().rfold(0, |number, byte| number << 8 | usize::from(*byte)))
}

/// Points the symbols of an ELF image to the code, and puts that at its end.
fn rewrite(image: &mut [u8], code: &[u8; CODE_BYTES], hidden: &[&str]) -> Option<()> {
    const LOAD: usize = 1;
    const DYNAMIC_SYMBOLS: usize = 11;
    let elf = &image.to_vec();
    let table = |offset, size, count| {
        let start = number(elf, offset, 8)?;
        let size = number(elf, size, 2)?;
        Some(Vec::from_iter((0..number(elf, count, 2)?).map(|nth| start + nth * size)))
    };
    let segments = table(32, 54, 56)?;
    let sections = table(40, 58, 60)?;
    let loaded = *segments.iter().find(|at| number(elf, **at, 4) == Some(LOAD))?;
    let code_at = elf.len().checked_sub(CODE_BYTES)?;
    if code_at < number(elf, loaded + 32, 8)? {
        return None;
    }
    let symbols = *sections.iter().find(|at| number(elf, **at + 4, 4) == Some(DYNAMIC_SYMBOLS))?;
    let names = number(elf, sections.get(number(elf, symbols + 40, 4)?)? + 24, 8)?;
    let first = number(elf, symbols + 24, 8)?;
    for symbol in (first..first + number(elf, symbols + 32, 8)?).step_by(24) {
        let name = elf.get(names + number(elf, symbol, 4)?..)?.split(|byte| *byte == 0).next()?;
        let name =
            name.strip_prefix(b"__vdso_").or(name.strip_prefix(b"__kernel_")).unwrap_or(name);
        if hidden.iter().any(|hidden| hidden.as_bytes() == name) {
            image[symbol..symbol + 4].fill(0);
        }
        if let Some((_, offset)) = FUNCTIONS.iter().find(|(known, _)| known.as_bytes() == name) {
            let address = (number(elf, loaded + 16, 8)? + code_at) as u64 + offset;
            image[symbol + 8..symbol + 16].copy_from_slice(&address.to_ne_bytes());
        }
    }
    image[code_at..].copy_from_slice(code);
    Some(())
}
