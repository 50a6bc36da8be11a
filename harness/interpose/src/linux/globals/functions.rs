//! The functions in a symbol table. Nothing here allocates, so a signal handler can use it.

use super::names;
use libc::Elf64_Sym;
use std::ffi::CStr;
use std::ops::Range;

const STT_FUNC: u8 = 2;

/// The symbol table of a loaded file.
pub(in crate::system) struct Symbols {
    pub entries: &'static [Elf64_Sym],
    /// The table of their names.
    pub names: &'static [u8],
    /// What the loader has added to their addresses.
    pub base: usize,
}

pub(in crate::system) struct Function {
    pub memory: Range<usize>,
    /// The table of names from its own on. Few names are ever read.
    name: &'static [u8],
}

impl Symbols {
    pub fn functions(&self) -> impl Iterator<Item = Function> {
        self.entries.iter().filter_map(|entry| {
            if entry.st_info & 0xf != STT_FUNC || entry.st_size == 0 {
                return None;
            }
            let start = self.base + entry.st_value as usize;
            let name = self.names.get(entry.st_name as usize..)?;
            Some(Function { memory: start..start + entry.st_size as usize, name })
        })
    }
}

impl Function {
    /// Its mangled name.
    pub fn symbol(&self) -> &'static str {
        let name = CStr::from_bytes_until_nul(self.name).ok();
        name.and_then(|name| name.to_str().ok()).unwrap_or_default()
    }

    /// The identifiers of its path, beginning with the crate. A function of C or C++ has none.
    pub fn path(&self) -> impl Iterator<Item = &'static str> {
        names::identifiers(self.symbol())
    }
}
