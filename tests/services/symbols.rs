//! The command `aftermath` asks the operating system for random numbers and the time. It contains
//! the library, which answers these questions itself in the process of a service's run. That must
//! not happen by functions that the linker takes for every program.
#![cfg(target_os = "linux")]

use crate::support::PROGRAM;
use object::{Object, ObjectSymbol};

#[test]
fn the_command_takes_random_numbers_and_the_time_from_libc() {
    let program = std::fs::read(PROGRAM).expect("cargo has built the command");
    let program = object::File::parse(&*program).expect("it is a program of Linux");
    for function in ["getrandom", "clock_gettime", "syscall", "dlsym"] {
        let mut symbols = program.symbols().chain(program.dynamic_symbols());
        assert!(
            program.dynamic_symbols().any(|symbol| symbol.name() == Ok(function)),
            "the command does not use {function}: has it another name now?"
        );
        let own = symbols.any(|symbol| symbol.name() == Ok(function) && symbol.is_definition());
        assert!(!own, "the command contains a {function} of its own");
    }
}
