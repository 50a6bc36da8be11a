//! What cannot be isolated or simulated is named, and is neither held nor broken.

use crate::store::*;

#[test]
fn a_stripped_program_is_not_held() {
    let program = std::env::current_exe().unwrap();
    let stripped = program.with_extension("stripped");
    let mut strip = std::process::Command::new("strip");
    assert!(strip.arg("-o").args([&stripped, &program]).status().unwrap().success());
    let output = std::process::Command::new(&stripped).arg("disk::control").output().unwrap();
    fs::remove_file(stripped).unwrap();
    let text = String::from_utf8_lossy(&output.stdout);
    assert!(!output.status.success() && text.contains("has no symbol table"), "{text}");
}

#[test]
#[should_panic(expected = "`libsqlite3` already owned heap memory")]
fn a_library_that_the_test_is_using_is_named() {
    let system = |s: &mut System, buggy| {
        std::mem::forget(rusqlite::Connection::open(std::env::current_exe().unwrap()).unwrap());
        store(s, move || plain(buggy));
    };
    right(set(system), runs(5));
}

#[test]
#[should_panic(expected = "`libz` was loaded with `dlopen`")]
fn a_library_that_a_host_loads_is_named() {
    async fn main(buggy: bool) -> R {
        // SAFETY: the name ends with a zero.
        assert!(!unsafe { libc::dlopen(c"libz.so.1".as_ptr(), libc::RTLD_NOW) }.is_null());
        plain(buggy).await
    }
    right(set(|s, buggy| store(s, move || main(buggy))), runs(5));
}

#[test]
#[should_panic(expected = "used `sem_wait`")]
fn a_wait_in_the_real_kernel_is_named() {
    fn main() -> R {
        // SAFETY: zeros are a semaphore with the value 0.
        unsafe { libc::sem_wait(&mut std::mem::zeroed()) };
        Ok(())
    }
    right(set(|s, _| store(s, || blocking(main))), runs(5));
}
