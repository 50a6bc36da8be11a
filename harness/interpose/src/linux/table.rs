//! The table of addresses by which a program calls the functions of shared libraries. The loader
//! fills it in when the program starts.

use super::images::{self, Image};
use libc::{Elf64_Sym, c_void};
use std::collections::BTreeMap;
use std::ffi::CStr;
use std::slice;

type Functions = BTreeMap<&'static CStr, *const c_void>;

/// An entry of the dynamic section: what it tells, and its value.
type Entry = [u64; 2];

/// Entries that matter here, by the numbers of the ELF format.
const DT_PLTRELSZ: usize = 2;
const DT_STRTAB: usize = 5;
const DT_SYMTAB: usize = 6;
const DT_RELA: usize = 7;
const DT_RELASZ: usize = 8;
const DT_JMPREL: usize = 23;

/// A place that the loader has filled with the address of a symbol.
#[repr(C)]
struct Relocation {
    place: u64,
    /// The number of the symbol is in the upper half.
    info: u64,
    addend: i64,
}

/// Makes the program and its libraries call these functions in place of those that have their
/// names. The first entry of a name counts.
///
/// # Safety
/// Each function must take and return the same as the one that it replaces.
pub unsafe fn replace(replacements: &[(&'static CStr, *const c_void)]) {
    let mut functions = Functions::new();
    for (name, function) in replacements {
        functions.entry(name).or_insert(*function);
    }
    for image in images::loaded().iter().filter(|image| !image.is_system()) {
        // SAFETY: the caller's promise.
        unsafe { replace_in(image, &functions) };
        // Only in the program, which comes first: `RTLD_NEXT` depends on the library that asks.
        functions.remove(c"dlsym");
    }
}

/// # Safety
/// As for [`replace`].
unsafe fn replace_in(image: &Image, functions: &Functions) {
    let start = image.base as u64;
    let Some(dynamic) = image.segments.iter().find(|part| part.p_type == libc::PT_DYNAMIC) else {
        return;
    };
    // SAFETY: the loader describes the image as ELF prescribes.
    unsafe {
        let mut told = [0; 24];
        let mut entry = (start + dynamic.p_vaddr) as *const Entry;
        while (*entry)[0] != 0 {
            let [kind, value] = *entry;
            if let Some(place) = told.get_mut(kind as usize) {
                *place = value;
            }
            entry = entry.add(1);
        }
        // Some loaders replace distances from the start by addresses, some do not.
        let address = |kind: usize| told[kind] + if told[kind] < start { start } else { 0 };
        let tables = [(DT_RELA, DT_RELASZ), (DT_JMPREL, DT_PLTRELSZ)];
        for (table, size) in tables.into_iter().filter(|(table, _)| told[*table] != 0) {
            let entries = told[size] as usize / size_of::<Relocation>();
            for found in slice::from_raw_parts(address(table) as *const Relocation, entries) {
                // Most relocations only add the load address, and have no symbol.
                let number = (found.info >> 32) as usize;
                if number == 0 {
                    continue;
                }
                let symbol = (address(DT_SYMTAB) as *const Elf64_Sym).add(number);
                let name = CStr::from_ptr((address(DT_STRTAB) + u64::from((*symbol).st_name)) as _);
                if let Some(ours) = functions.get(name) {
                    write((start + found.place) as *mut *const c_void, *ours);
                }
            }
        }
    }
}

/// Writes into the table, which is read-only since the program started.
///
/// # Safety
/// The place must belong to the table.
unsafe fn write(place: *mut *const c_void, function: *const c_void) {
    // SAFETY: the page is mapped, since the loader has written to this place. All of it stays
    // readable, so nobody who uses it notices.
    unsafe {
        let page = libc::sysconf(libc::_SC_PAGESIZE) as usize;
        let begin = (place as usize / page * page) as *mut c_void;
        let opened = libc::mprotect(begin, page, libc::PROT_READ | libc::PROT_WRITE);
        assert_eq!(opened, 0, "the table of libc function addresses is not writable");
        place.write_volatile(function);
    }
}
