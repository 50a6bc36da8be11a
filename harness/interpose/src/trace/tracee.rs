//! A traced thread that has stopped. Any call may fail because the thread has just been killed.

use libc::*;
use std::cell::RefCell;
use std::io;
use std::rc::Rc;

/// The offsets of the registers of x86_64 that hold the arguments of a call.
const ARGUMENT_REGISTERS: [usize; 6] = [112, 104, 96, 56, 72, 64];
const RESULT_REGISTER: usize = 80;
const NUMBER_REGISTER: usize = 120;

const GET_SYSCALL_INFO: c_long = 0x420e;

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
pub struct Tracee(pub(super) pid_t);

/// Comes between a tracer and the memory of its tracees.
pub trait MemoryProxy {
    /// Answers [`Tracee::read_bytes`].
    fn read(&self, tracee: Tracee, address: u64, bytes: &mut [u8]) -> io::Result<()>;

    /// Answers [`Tracee::write_bytes`].
    fn write(&self, tracee: Tracee, address: u64, bytes: &[u8]) -> io::Result<()>;
}

thread_local! {
    static MEMORY_PROXY: RefCell<Option<Rc<dyn MemoryProxy>>> = const { RefCell::new(None) };
}

/// Sets the proxy of the calling thread, or removes it.
#[cfg(all(any(target_arch = "x86_64", target_arch = "aarch64"), target_env = "gnu"))]
pub fn set_memory_proxy(proxy: Option<Rc<dyn MemoryProxy>>) {
    MEMORY_PROXY.set(proxy);
}

/// The kernel's `ptrace_syscall_info`.
#[repr(C)]
#[derive(Clone, Copy, Default)]
pub struct Call {
    kind: u32,
    pub arch: u32,
    instruction: u64,
    pub stack: u64,
    /// When the call returns, this is its result.
    pub number: i64,
    pub args: [u64; 6],
    data: u64,
}

impl Call {
    #[cfg(all(any(target_arch = "x86_64", target_arch = "aarch64"), target_env = "gnu"))]
    pub fn new(number: i64, args: [u64; 6]) -> Call {
        Call { number, args, ..Call::default() }
    }
}

impl Tracee {
    /// A request whose address and data are plain numbers.
    pub(super) fn request(
        self,
        request: impl Into<i64>,
        address: usize,
        data: usize,
    ) -> io::Result<()> {
        // SAFETY: none of the callers' requests touches the memory of this process.
        let result =
            unsafe { syscall(SYS_ptrace, request.into(), self.0 as c_long, address, data) };
        if result < 0 { Err(io::Error::last_os_error()) } else { Ok(()) }
    }

    /// The call at whose start or end it has stopped.
    pub(super) fn call(self) -> io::Result<Call> {
        let mut call = Call::default();
        let id = self.0 as c_long;
        let size = size_of::<Call>();
        // SAFETY: the kernel writes at most `size` bytes, and any bytes are a valid `Call`.
        let result = unsafe { syscall(SYS_ptrace, GET_SYSCALL_INFO, id, size, &raw mut call) };
        if result < 0 { Err(io::Error::last_os_error()) } else { Ok(call) }
    }

    /// Whether it has stopped at the start of a call, and not at its end.
    pub fn is_at_start_of_call(self) -> io::Result<bool> {
        const ENTRY: u8 = 1;
        self.call().map(|call| call.kind.to_ne_bytes()[0] == ENTRY)
    }

    fn set_register(self, offset: usize, value: usize) -> io::Result<()> {
        if !super::REWRITES {
            return Err(io::Error::other("calls can be changed in real time only on x86_64"));
        }
        self.request(PTRACE_POKEUSER, offset, value)
    }

    pub(super) fn set_argument(self, argument: usize, value: u64) -> io::Result<()> {
        self.set_register(ARGUMENT_REGISTERS[argument], value as usize)
    }

    pub(super) fn set_result(self, result: i64) -> io::Result<()> {
        self.set_register(RESULT_REGISTER, result as usize)
    }

    /// Lets the call fail without being made.
    pub(super) fn fail(self, error: c_int) -> io::Result<()> {
        self.set_register(NUMBER_REGISTER, usize::MAX)?;
        self.set_result((-error).into())
    }

    pub fn read<const N: usize>(self, address: u64) -> io::Result<[i64; N]> {
        let mut words = [[0; 8]; N];
        self.read_bytes(address, words.as_flattened_mut()).map(|()| words.map(i64::from_ne_bytes))
    }

    pub fn write(self, address: u64, words: &[i64]) -> io::Result<()> {
        self.write_bytes(address, &Vec::from_iter(words.iter().flat_map(|it| it.to_ne_bytes())))
    }

    pub fn read_bytes(self, address: u64, bytes: &mut [u8]) -> io::Result<()> {
        MEMORY_PROXY.with_borrow(|proxy| match proxy {
            Some(proxy) => proxy.read(self, address, bytes),
            None => self.read_directly(address, bytes),
        })
    }

    pub fn write_bytes(self, address: u64, bytes: &[u8]) -> io::Result<()> {
        MEMORY_PROXY.with_borrow(|proxy| match proxy {
            Some(proxy) => proxy.write(self, address, bytes),
            None => self.write_directly(address, bytes),
        })
    }

    /// Reads without asking the [`MemoryProxy`].
    pub fn read_directly(self, address: u64, bytes: &mut [u8]) -> io::Result<()> {
        let [here, there] = vectors(bytes.as_mut_ptr(), address, bytes.len());
        // SAFETY: the kernel writes to `bytes` only, which has this length.
        complete(unsafe { process_vm_readv(self.0, &here, 1, &there, 1, 0) }, bytes.len())
    }

    /// Writes without asking the [`MemoryProxy`].
    pub fn write_directly(self, address: u64, bytes: &[u8]) -> io::Result<()> {
        let [here, there] = vectors(bytes.as_ptr().cast_mut(), address, bytes.len());
        // SAFETY: the kernel only reads `bytes`, which has this length.
        complete(unsafe { process_vm_writev(self.0, &here, 1, &there, 1, 0) }, bytes.len())
    }

    /// The path of one of its files in /proc.
    pub fn file(self, name: &str) -> String {
        format!("/proc/{}/{name}", self.0)
    }
}

fn vectors(here: *mut u8, there: u64, iov_len: usize) -> [iovec; 2] {
    [here.cast(), there as *mut c_void].map(|iov_base| iovec { iov_base, iov_len })
}

fn complete(bytes: isize, wanted: usize) -> io::Result<()> {
    match usize::try_from(bytes) {
        Ok(bytes) if bytes == wanted => Ok(()),
        Ok(_) => Err(io::Error::from_raw_os_error(EFAULT)),
        Err(_) => Err(io::Error::last_os_error()),
    }
}
