//! Random sequences of calls, loads and stores give the same results on a simulated file and on a
//! real one.

use super::super::{program, real_dir};
use crate::{MS, plan};
use aftermath_core::hosts::{Hosts, HostsPlan};
use aftermath_core::seed::{Draw, Seed};
use aftermath_interpose::files::probe::Mapping;
use aftermath_interpose::unsimulated;
use libc::{MADV_DONTNEED, MS_ASYNC, MS_INVALIDATE, MS_SYNC, PROT_READ, PROT_WRITE};
use std::fs::{self, File};
use std::io::Result;
use std::ops::Range;
use std::os::unix::fs::FileExt;
use std::path::Path;

const CALLS: u8 = 60;
const SEQUENCES_PER_RUN: u64 = 100;
const PAGE: usize = 4096;

struct Mapped {
    mapping: Mapping,
    /// The bytes of the file that it shows.
    part: Range<usize>,
    protection: i32,
}

/// One file with its mappings. Two subjects with one seed make the same calls while they agree.
struct Subject<'a> {
    path: &'a Path,
    /// Open for both, for reading and for writing.
    files: [File; 3],
    mappings: Vec<Mapped>,
    draw: Draw,
}

/// The name of a call, and the bytes that it has read or its error number.
type Outcome = (&'static str, std::result::Result<Vec<u8>, Option<i32>>);

fn outcome(name: &'static str, result: Result<()>) -> Outcome {
    (name, result.map(|()| Vec::new()).map_err(|error| error.raw_os_error()))
}

fn pick<T: Copy>(draw: &mut Draw, choices: &[T]) -> T {
    choices[draw.below(choices.len() as u64) as usize]
}

fn size(draw: &mut Draw) -> usize {
    let bound = pick(draw, &[4, 600, 9000, 9000, 120_000]);
    let size = draw.below(bound) as usize;
    if draw.below(4) == 0 { size.next_multiple_of(PAGE) } else { size }
}

impl Subject<'_> {
    fn call(&mut self, byte: u8) -> Outcome {
        let draw = &mut self.draw;
        let file = &self.files[pick(draw, &[0, 0, 0, 0, 0, 0, 1, 2])];
        let at = size(draw);
        let len = size(draw);
        let protection = PROT_READ | pick(draw, &[0, PROT_WRITE, PROT_WRITE]);
        match draw.below(if self.mappings.is_empty() { 24 } else { 60 }) {
            0..6 => outcome("write", file.write_all_at(&vec![byte; len], at as u64)),
            6..11 => {
                let mut bytes = vec![byte; len];
                let read = file.read_at(&mut bytes, at as u64).map(|len| bytes[..len].to_vec());
                ("read", read.map_err(|error| error.raw_os_error()))
            }
            11..14 => outcome("truncate", file.set_len(len as u64)),
            14 => outcome("fsync", file.sync_data()),
            15 if draw.below(2) == 0 => outcome("unlink", fs::remove_file(self.path)),
            15 => outcome("create", File::create(self.path).map(drop)),
            16..24 => {
                let start = pick(draw, &[0, 0, 0, PAGE, at]);
                let part = start..start + pick(draw, &[len, len, 1 << 30]);
                let mapping = Mapping::new(file, part.clone(), protection, draw.below(5) != 0);
                let mapped = mapping.map(|mapping| Mapped { mapping, part, protection });
                outcome("mmap", mapped.map(|mapped| self.mappings.push(mapped)))
            }
            _ => self.call_on_mapping(byte, at..at + len, protection),
        }
    }

    fn call_on_mapping(&mut self, byte: u8, range: Range<usize>, wanted: i32) -> Outcome {
        let index = self.draw.below(self.mappings.len() as u64) as usize;
        let Mapped { mapping, part, protection } = &mut self.mappings[index];
        // An access beyond the end of the file is undefined, or raises SIGBUS.
        let end = (self.files[0].metadata().unwrap().len() as usize).min(part.end);
        let usable = end.saturating_sub(part.start);
        let len = range.len();
        let start = range.start % usable.max(1);
        let range = start..usable.min(start + len);
        match self.draw.below(20) {
            0..8 if *protection & PROT_WRITE != 0 => {
                mapping.store(start, &vec![byte; range.len()]);
                outcome("store", Ok(()))
            }
            0..14 => ("load", Ok(mapping.load(range))),
            14 | 15 => {
                let flags = [MS_SYNC, MS_SYNC | MS_INVALIDATE, MS_ASYNC, MS_SYNC | MS_ASYNC];
                let start = pick(&mut self.draw, &[0, start / PAGE * PAGE, start]);
                outcome("msync", mapping.sync(start..range.end, pick(&mut self.draw, &flags)))
            }
            16 => outcome("mremap", mapping.remap(len).map(|()| part.end = part.start + len)),
            17 => outcome("mprotect", mapping.protect(wanted).map(|()| *protection = wanted)),
            18 => outcome("madvise", mapping.advise(MADV_DONTNEED)),
            _ => {
                self.mappings.remove(index);
                outcome("munmap", Ok(()))
            }
        }
    }
}

/// The outcomes of one sequence on a new file, and the content that it leaves.
fn sequence(path: &Path, seed: u64) -> Result<Vec<Outcome>> {
    let files = [File::create_new(path)?, File::open(path)?, File::create(path)?];
    let mut subject = Subject { path, files, mappings: vec![], draw: Seed(seed).stream("calls") };
    let mut outcomes: Vec<_> = (1..=CALLS).map(|byte| subject.call(byte)).collect();
    let mut content = vec![0; subject.files[0].metadata()?.len() as usize];
    subject.files[0].read_exact_at(&mut content, 0)?;
    outcomes.extend([("content", Ok(content)), outcome("unlink", fs::remove_file(path))]);
    Ok(outcomes)
}

#[test]
#[allow(clippy::disallowed_methods, reason = "within a run, randomness comes from its seed")]
#[cfg_attr(not(interposed), ignore = "needs interposition")]
fn random_calls_on_mappings_behave_as_on_linux() {
    let path = real_dir("mapped");
    let service = program(move || {
        let path = path.clone();
        async move {
            let mut loads = 0;
            for seed in (0..SEQUENCES_PER_RUN).map(|_| rand_09::random()) {
                let real = unsimulated(|| sequence(&path, seed))?;
                for (step, simulated) in sequence("/f".as_ref(), seed)?.into_iter().enumerate() {
                    assert_eq!(simulated, real[step], "sequence {seed}, step {step}");
                    loads +=
                        u64::from(matches!(simulated, ("load", Ok(bytes)) if !bytes.is_empty()));
                }
            }
            assert!(loads > 3 * SEQUENCES_PER_RUN, "the calls are too often invalid");
            Ok("same".to_string())
        }
    });
    let cases = std::env::var("PROPTEST_CASES").map_or(500, |cases| cases.parse::<u64>().unwrap());
    for seed in 0..cases.div_ceil(SEQUENCES_PER_RUN) {
        let seen = service.run(&HostsPlan { seed, quiet_ns: 3_000 * MS, ..plan(1) }).unwrap();
        assert!(seen.ended[0].why.contains("<same>"), "seed {seed}: {}", seen.ended[0].why);
    }
}
