//! Finds mutable statics in the symbol table of the running program, a 64-bit ELF file.

use libc::{c_int, c_void, dl_phdr_info, size_t};
use std::fs::File;
use std::os::unix::fs::FileExt;

const SECTION_SIZE: usize = 64;
const SYMBOL_SIZE: usize = 24;
const SHT_SYMTAB: u64 = 2;
const SHT_NOBITS: u64 = 8;
const STT_OBJECT: u64 = 1;

/// Longer names are cut; only their beginning is compared.
const NAME_MAX: usize = 256;

/// A static in `.data` or `.bss`.
pub(super) struct Variable {
    pub name: String,
    /// Its place in memory.
    pub address: usize,
    /// Its bytes in the file, before relocation.
    pub initial: Vec<u8>,
}

struct Section {
    name: u64,
    kind: u64,
    address: u64,
    offset: u64,
    size: u64,
    /// For a symbol table, the section of its names.
    link: usize,
}

/// The little-endian number of `size` bytes at `offset`.
fn field(bytes: &[u8], offset: usize, size: usize) -> u64 {
    bytes[offset..offset + size].iter().rev().fold(0, |high, byte| high << 8 | u64::from(*byte))
}

fn read(file: &File, offset: u64, size: usize) -> Option<Vec<u8>> {
    let mut bytes = vec![0; size];
    file.read_exact_at(&mut bytes, offset).ok().map(|()| bytes)
}

fn name(file: &File, names: &Section, offset: u64) -> Option<String> {
    let size = NAME_MAX.min(names.size.checked_sub(offset)? as usize);
    let bytes = read(file, names.offset + offset, size)?;
    Some(String::from_utf8_lossy(bytes.split(|byte| *byte == 0).next()?).into_owned())
}

/// The statics with a wanted name; `None` if the program is stripped or cannot be read.
pub(super) fn variables(is_wanted: impl Fn(&str) -> bool) -> Option<Vec<Variable>> {
    let file = File::open("/proc/self/exe").ok()?;
    let header = read(&file, 0, 64)?;
    let table = read(&file, field(&header, 40, 8), field(&header, 60, 2) as usize * SECTION_SIZE)?;
    let sections = Vec::from_iter(table.chunks_exact(SECTION_SIZE).map(|entry| Section {
        name: field(entry, 0, 4),
        kind: field(entry, 4, 4),
        address: field(entry, 16, 8),
        offset: field(entry, 24, 8),
        size: field(entry, 32, 8),
        link: field(entry, 40, 4) as usize,
    }));
    let section_names = sections.get(field(&header, 62, 2) as usize)?;
    let is_mutable = Vec::from_iter(sections.iter().map(|section| {
        matches!(name(&file, section_names, section.name).as_deref(), Some(".data" | ".bss"))
    }));
    let symbols = sections.iter().find(|section| section.kind == SHT_SYMTAB)?;
    let (names, start) = (sections.get(symbols.link)?, load_address());
    let (mut variables, mut has_statics) = (Vec::new(), false);
    for symbol in read(&file, symbols.offset, symbols.size as usize)?.chunks_exact(SYMBOL_SIZE) {
        let index = field(symbol, 6, 2) as usize;
        if is_mutable.get(index) != Some(&true) || field(symbol, 4, 1) & 0xf != STT_OBJECT {
            continue;
        }
        let name = name(&file, names, field(symbol, 0, 4))?;
        // A program without local symbols has a table that lacks even our own statics.
        has_statics |= name.contains("19aftermath_interpose");
        if is_wanted(&name) {
            let (section, value) = (&sections[index], field(symbol, 8, 8));
            let size = field(symbol, 16, 8) as usize;
            let initial = match section.kind {
                SHT_NOBITS => vec![0; size],
                _ => read(&file, section.offset + value.checked_sub(section.address)?, size)?,
            };
            variables.push(Variable { name, address: start + value as usize, initial });
        }
    }
    // A static can have two names.
    variables.sort_by_key(|variable| variable.address);
    variables.dedup_by_key(|variable| variable.address);
    has_statics.then_some(variables)
}

/// What the loader has added to the addresses of the program.
fn load_address() -> usize {
    unsafe extern "C" fn first(info: *mut dl_phdr_info, _: size_t, to: *mut c_void) -> c_int {
        // SAFETY: the loader describes the program first, and `to` is the variable below.
        unsafe { to.cast::<usize>().write((*info).dlpi_addr as usize) };
        1
    }
    let mut address = 0_usize;
    // SAFETY: the callback gets this pointer back while the variable lives.
    unsafe { libc::dl_iterate_phdr(Some(first), (&raw mut address).cast()) };
    address
}
