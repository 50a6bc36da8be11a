//! Finds the mutable data of a loaded 64-bit ELF file.

use super::names;
use crate::system::gate::unsimulated;
use crate::system::images::{self, Image};
use libc::{Elf64_Ehdr, Elf64_Shdr, Elf64_Sym};
use std::ffi::CStr;
use std::fs::File;
use std::ops::Range;
use std::os::fd::AsRawFd;
use std::slice;
use std::sync::OnceLock;

const SHT_SYMTAB: u32 = 2;
const SHT_NOBITS: u32 = 8;
const STT_OBJECT: u8 = 1;
const STT_TLS: u8 = 6;

/// A symbol in `.data` or `.bss`.
pub(super) struct Variable {
    pub symbol: &'static str,
    /// `None` for C and C++.
    pub path: Option<String>,
    pub memory: Range<usize>,
    /// Its bytes in the file, before relocation; `None` for zeros.
    pub stored: Option<&'static [u8]>,
}

pub(in crate::system) struct Program {
    pub data: Vec<Range<usize>>,
    /// In the order of their addresses.
    pub(super) variables: Vec<Variable>,
    /// The offsets of the thread-locals in which `parking_lot` queues a thread.
    pub parkers: Vec<Range<usize>>,
    /// The offset of [`ANCHOR`] among the thread-locals.
    pub anchor: usize,
    #[cfg(target_arch = "x86_64")]
    pub symbols: super::functions::Symbols,
}

thread_local! {
    /// Its address shows where the thread-locals of the current thread are.
    pub(super) static ANCHOR: std::cell::Cell<u8> = const { std::cell::Cell::new(0) };
}

/// The running program; `None` if it is stripped or cannot be read.
pub(in crate::system) fn program() -> Option<&'static Program> {
    static PROGRAM: OnceLock<Option<Program>> = OnceLock::new();
    PROGRAM.get_or_init(|| Elf::open(images::loaded().first()?)?.program()).as_ref()
}

/// A file that stays mapped until the run ends.
pub(super) struct Elf {
    bytes: &'static [u8],
    base: usize,
}

impl Elf {
    pub fn open(image: &Image) -> Option<Elf> {
        unsimulated(|| {
            let path = if image.path.is_empty() { "/proc/self/exe" } else { &image.path };
            let file = File::open(path).ok()?;
            let size = file.metadata().ok()?.len() as usize;
            let fd = file.as_raw_fd();
            // SAFETY: the mapping is new, has this size, and is never removed.
            let bytes = unsafe {
                let start = libc::mmap(0 as _, size, libc::PROT_READ, libc::MAP_PRIVATE, fd, 0);
                (start != libc::MAP_FAILED).then(|| slice::from_raw_parts(start.cast(), size))?
            };
            Some(Elf { bytes, base: image.base })
        })
    }

    /// `T` is one of the structures of ELF.
    fn table<T>(&self, offset: u64, count: usize) -> Option<&'static [T]> {
        let bytes = self.bytes.get(offset as usize..)?.get(..count * size_of::<T>())?;
        let first = bytes.as_ptr().cast::<T>();
        // SAFETY: the entries lie within the file, and consist of integers.
        first.is_aligned().then(|| unsafe { slice::from_raw_parts(first, count) })
    }

    fn name(&self, names: &Elf64_Shdr, offset: u32) -> Option<&'static str> {
        let bytes = self.bytes.get(names.sh_offset as usize + offset as usize..)?;
        CStr::from_bytes_until_nul(bytes).ok()?.to_str().ok()
    }

    /// Each section, and whether it has mutable data.
    fn sections(&self) -> Option<Vec<(&'static Elf64_Shdr, bool)>> {
        let header: &Elf64_Ehdr = self.table(0, 1)?.first()?;
        let sections: &[Elf64_Shdr] = self.table(header.e_shoff, header.e_shnum.into())?;
        let names = sections.get(usize::from(header.e_shstrndx))?;
        let is_data = |name| matches!(name, Some(".data" | ".bss" | ".ldata" | ".lbss"));
        Some(sections.iter().map(|it| (it, is_data(self.name(names, it.sh_name)))).collect())
    }

    fn memory(&self, address: u64, size: u64) -> Range<usize> {
        self.base + address as usize..self.base + (address + size) as usize
    }

    /// Where its mutable data is in memory.
    pub fn data(&self) -> Option<Vec<Range<usize>>> {
        let sections = self.sections()?.into_iter().filter(|(_, is_data)| *is_data);
        Some(sections.map(|(section, _)| self.memory(section.sh_addr, section.sh_size)).collect())
    }

    fn program(&self) -> Option<Program> {
        let sections = &self.sections()?[..];
        let (table, _) = sections.iter().find(|(section, _)| section.sh_type == SHT_SYMTAB)?;
        let (strings, _) = sections.get(table.sh_link as usize)?;
        let count = table.sh_size as usize / size_of::<Elf64_Sym>();
        let entries: &[Elf64_Sym] = self.table(table.sh_offset, count)?;
        let mut rest = entries;
        let mut variables = Vec::new();
        let mut parkers = Vec::new();
        let mut anchor = None;
        // An unoptimised iterator would take milliseconds over 100,000 symbols.
        while let [entry, others @ ..] = rest {
            rest = others;
            let kind = entry.st_info & 0xf;
            let index = entry.st_shndx as usize;
            let value = entry.st_value;
            let size = entry.st_size;
            if kind == STT_OBJECT && size > 0 && index < sections.len() && sections[index].1 {
                let symbol = self.name(strings, entry.st_name)?;
                let section = sections[index].0;
                let stored = match section.sh_type {
                    SHT_NOBITS => None,
                    _ => self.table(section.sh_offset + value - section.sh_addr, size as usize),
                };
                // The macros of `tracing` link these into one list, and there can be thousands.
                let path = if symbol.contains("__CALLSITE") || symbol.contains("8CALLSITE") {
                    Some("tracing_core::callsite".to_string())
                } else {
                    names::path(symbol)
                };
                variables.push(Variable { symbol, path, memory: self.memory(value, size), stored });
            } else if kind == STT_TLS {
                let symbol = self.name(strings, entry.st_name)?;
                if symbol.contains("11parking_lot16with_thread_data") {
                    parkers.push(value as usize..(value + size) as usize);
                } else if symbol.contains("7globals3elf6ANCHOR") {
                    anchor = Some(value as usize);
                }
            }
        }
        // A static can have two names.
        variables.sort_by_key(|variable| variable.memory.start);
        variables.dedup_by_key(|variable| variable.memory.start);
        // A program without local symbols has a table that lacks even our own.
        let has_locals = variables.iter().any(|it| it.symbol.contains("3elf7program7PROGRAM"));
        has_locals.then_some(Program {
            data: self.data()?,
            variables,
            parkers,
            anchor: anchor?,
            #[cfg(target_arch = "x86_64")]
            symbols: super::functions::Symbols {
                entries,
                names: self.bytes.get(strings.sh_offset as usize..)?,
                base: self.base,
            },
        })
    }
}
