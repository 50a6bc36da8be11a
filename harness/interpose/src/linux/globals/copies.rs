//! One copy of some memory, of the environment, and of libc's random state, for each owner.

use std::ops::Range;

unsafe extern "C" {
    static mut environ: *mut usize;
    fn initstate(seed: u32, state: *mut u32, bytes: usize) -> *mut u32;
    fn setstate(state: *mut u32) -> *mut u32;
}

/// Owners are small numbers.
pub(super) struct Copies {
    ranges: Vec<Range<usize>>,
    /// What a new owner starts with.
    initial: Vec<u8>,
    saved: Vec<Vec<u8>>,
}

impl Copies {
    /// New owners start with the bytes that are there now.
    ///
    /// # Safety
    /// The ranges must be those of mutable globals, which only the threads of the run use.
    pub unsafe fn new(ranges: Vec<Range<usize>>) -> Copies {
        let mut initial = Vec::new();
        for range in &ranges {
            // SAFETY: the caller's promise.
            let bytes = unsafe { std::slice::from_raw_parts(range.start as _, range.len()) };
            initial.extend_from_slice(bytes);
        }
        Copies { ranges, initial, saved: Vec::new() }
    }

    /// New owners start with these bytes at this place, or with zeros.
    pub fn reset(&mut self, memory: &Range<usize>, bytes: Option<&[u8]>) {
        let mut offset = 0;
        for range in &self.ranges {
            if range.contains(&memory.start) {
                let place =
                    &mut self.initial[offset + memory.start - range.start..][..memory.len()];
                match bytes {
                    Some(bytes) => place.copy_from_slice(bytes),
                    None => place.fill(0),
                }
            }
            offset += range.len();
        }
    }

    pub fn switch(&mut self, from: usize, to: usize) {
        while self.saved.len() <= from.max(to) {
            self.saved.push(self.initial.clone());
        }
        let outgoing = self.saved[from].as_mut_ptr() as usize;
        let incoming = self.saved[to].as_ptr();
        let mut rest = &self.ranges[..];
        let mut offset = 0;
        // This runs at each turn, mostly unoptimised, so it calls nothing generic.
        while let [Range { start, end }, others @ ..] = rest {
            let place = *start as *mut libc::c_void;
            let size = *end - *start;
            // SAFETY: each copy is as long as all ranges, and no other thread of the run executes.
            unsafe {
                libc::memcpy((outgoing + offset) as _, place, size);
                libc::memcpy(place, (incoming as usize + offset) as _, size);
            }
            rest = others;
            offset += size;
        }
    }
}

/// Lists of the addresses of variables, each with a null at its end. glibc never frees a variable.
pub(super) struct Environments {
    initial: Vec<usize>,
    saved: Vec<Vec<usize>>,
}

fn environment() -> Vec<usize> {
    let mut list = Vec::new();
    // SAFETY: `environ` is null, or a list that ends with a null.
    unsafe {
        while !environ.is_null() && *environ.add(list.len()) != 0 {
            list.push(*environ.add(list.len()));
        }
    }
    list.push(0);
    list
}

impl Environments {
    pub fn of_test() -> Environments {
        Environments { initial: environment(), saved: Vec::new() }
    }

    /// # Safety
    /// `self` must never be dropped, and no other thread may change the environment now.
    pub unsafe fn switch(&mut self, from: usize, to: usize) {
        while self.saved.len() <= from.max(to) {
            self.saved.push(self.initial.clone());
        }
        // SAFETY: the caller's promise.
        unsafe {
            // `setenv` moves a list that grows to a buffer of its own, which it would reuse.
            if environ != self.saved[from].as_mut_ptr() {
                self.saved[from] = environment();
            }
            environ = self.saved[to].as_mut_ptr();
        }
    }
}

/// For each owner that has run: the address of the state of `rand` and `random`, and the state of
/// `drand48`. An unseeded process repeats the numbers of its predecessor, as a real one does.
#[derive(Default)]
pub(super) struct Generators(Vec<Option<(usize, [u16; 3])>>);

impl Generators {
    pub fn switch(&mut self, from: usize, to: usize) {
        self.0.resize(self.0.len().max(from.max(to) + 1), None);
        // SAFETY: a state is new and never freed, or libc has returned it. `seed48` reads three
        // numbers, and returns the address of the previous three.
        unsafe {
            let (outgoing, mut seed) = match self.0[to] {
                Some((state, seed)) => (setstate(state as _), seed),
                // What glibc starts with.
                None => (initstate(1, vec![0; 32].leak().as_mut_ptr(), 128), [0; 3]),
            };
            self.0[from] = Some((outgoing as usize, *libc::seed48(seed.as_mut_ptr()).cast()));
        }
    }
}
