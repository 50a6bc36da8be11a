//! The program and its shared libraries, as the loader has mapped them.

use libc::{Elf64_Phdr, c_int, c_void, dl_phdr_info, size_t};
use std::ffi::CStr;
use std::ops::Range;

/// The parts of glibc and of the compiler's runtime, which stand for the operating system.
#[rustfmt::skip]
const SYSTEM: [&str; 14] = [
    "linux-vdso.", "ld-linux", "libc.", "libm.", "libmvec.", "libpthread.", "libdl.", "librt.",
    "libutil.", "libresolv.", "libnss_", "libgcc_s.", "libstdc++.", "vgpreload_",
];

pub(super) struct Image {
    /// Empty for the program.
    pub path: String,
    /// What the loader has added to its addresses.
    pub base: usize,
    pub segments: Vec<Elf64_Phdr>,
}

/// The program comes first.
pub(super) fn loaded() -> Vec<Image> {
    unsafe extern "C" fn add(info: *mut dl_phdr_info, _: size_t, list: *mut c_void) -> c_int {
        // SAFETY: the loader describes the image as ELF prescribes, and `list` is the one below.
        unsafe {
            let dl_phdr_info { dlpi_addr, dlpi_name, dlpi_phdr, dlpi_phnum, .. } = *info;
            (*list.cast::<Vec<Image>>()).push(Image {
                path: CStr::from_ptr(dlpi_name).to_string_lossy().into_owned(),
                base: dlpi_addr as usize,
                segments: std::slice::from_raw_parts(dlpi_phdr, dlpi_phnum.into()).to_vec(),
            });
        }
        0
    }
    let mut list = Vec::new();
    // SAFETY: the callback gets this pointer back while the list lives.
    unsafe { libc::dl_iterate_phdr(Some(add), (&raw mut list).cast()) };
    list
}

impl Image {
    fn file_name(&self) -> &str {
        self.path.rsplit('/').next().unwrap_or_default()
    }

    /// Such as `libsqlite3`.
    pub fn name(&self) -> &str {
        self.file_name().split(".so").next().unwrap_or_default()
    }

    pub fn is_system(&self) -> bool {
        SYSTEM.iter().any(|name| self.file_name().starts_with(name))
            || self.path.contains("/gconv/")
    }

    /// From its first address to its last.
    pub fn extent(&self) -> Range<usize> {
        let mapped = self.segments.iter().filter(|segment| segment.p_type == libc::PT_LOAD);
        let start = mapped.clone().map(|segment| segment.p_vaddr).min().unwrap_or(0);
        let end = mapped.map(|segment| segment.p_vaddr + segment.p_memsz).max().unwrap_or(0);
        self.base + start as usize..self.base + end as usize
    }
}
