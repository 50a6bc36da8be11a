//! Picks the frames of the service's code from a backtrace, which std offers only as text.

/// The most frames in a message. The innermost ones are kept.
const FRAMES_MAX: usize = 12;

/// The crates whose frames are the same in every service.
const RUNTIME: [&str; 7] =
    ["std", "core", "alloc", "__rustc", "tokio", "aftermath_interpose", "aftermath_service"];

/// One line for each frame, the innermost first: its function, and its place if that is known.
pub(super) fn of_service(backtrace: &str) -> Vec<String> {
    let mut frames = Vec::new();
    let mut lines = backtrace.lines().map(str::trim).peekable();
    while let Some(line) = lines.next() {
        let function = line.split_once(": ").map_or(line, |(_number, function)| function);
        let place = lines.next_if(|next| next.starts_with("at ")).map(|next| &next["at ".len()..]);
        let is_of_service = match crate_of(function) {
            Some(name) => !RUNTIME.contains(&name),
            // Reduced debug information has no paths of functions, and C has none at all.
            None => place.is_some_and(|place| place.starts_with("./") && place.contains(".rs:")),
        };
        match place {
            _ if !is_of_service => {}
            Some(place) => frames.push(format!("{function} at {}", short_place(place))),
            None => frames.push(function.to_string()),
        }
    }
    frames.truncate(FRAMES_MAX);
    frames
}

/// The first crate that the name of a function mentions.
fn crate_of(function: &str) -> Option<&str> {
    let (before, _) = function.split_once("::")?;
    before.rsplit(|letter: char| !letter.is_alphanumeric() && letter != '_').next()
}

/// Leaves out the folder into which Cargo has unpacked a dependency.
fn short_place(place: &str) -> &str {
    let in_registry = place.split_once("/registry/src/").and_then(|(_, rest)| rest.split_once('/'));
    in_registry.map_or(place.trim_start_matches("./"), |(_registry, rest)| rest)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_frames_of_the_service_and_its_libraries_are_kept() {
        let backtrace = "   0: aftermath_interpose::system::threads::blocked::capture
   1: <unknown>
   2: core::hint::spin_loop
             at /rustc/0123/library/core/src/hint.rs:9:1
   3: <&pool::Pool<T> as core::ops::Drop>::drop
             at /home/me/.cargo/registry/src/index-0123/pool-1.2.0/src/lib.rs:7:5
   4: {closure#0}
             at ./src/shop.rs:12:9
   5: shop::main::{{closure}}
   6: <F as core::future::IntoFuture>::into_future
   7: start_thread
             at ./nptl/pthread_create.c:442:8";
        let expected = [
            "<&pool::Pool<T> as core::ops::Drop>::drop at pool-1.2.0/src/lib.rs:7:5",
            "{closure#0} at src/shop.rs:12:9",
            "shop::main::{{closure}}",
        ];
        assert_eq!(of_service(backtrace), expected);
    }
}
