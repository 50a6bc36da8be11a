//! Paths in Rust's legacy and v0 symbol names.
//!
//! Every run reads hundreds of names, mostly in an unoptimised build, and needs only their
//! identifiers. So this is no full demangler.

/// The identifiers of a symbol, beginning with its crate.
struct Segments<'a> {
    rest: &'a str,
    is_legacy: bool,
}

/// `None` for a symbol of C or C++.
fn segments(symbol: &str) -> Option<Segments<'_>> {
    match symbol.as_bytes() {
        [b'_', b'R', b'N' | b'I', ..] => Some(Segments { rest: &symbol[2..], is_legacy: false }),
        [b'_', b'Z', b'N', ..] => {
            let (rest, hash) = symbol[3..].rsplit_once("17h")?;
            let (hash, end) = hash.split_at_checked(16)?;
            let is_rust = end.starts_with('E') && u64::from_str_radix(hash, 16).is_ok();
            is_rust.then_some(Segments { rest, is_legacy: true })
        }
        _ => None,
    }
}

impl<'a> Iterator for Segments<'a> {
    type Item = &'a str;

    fn next(&mut self) -> Option<&'a str> {
        let bytes = self.rest.as_bytes();
        let mut at = 0;
        let mut length = 0_usize;
        // In v0: namespaces, disambiguators, back references, and closures, which have no name.
        while !matches!(bytes.get(at)?, b'1'..=b'9') {
            at += match bytes[at] {
                b'N' => 2,
                b's' | b'B' => self.rest[at..].find('_')? + 1,
                b'.' => return None,
                _ => 1,
            };
        }
        while let digit @ b'0'..=b'9' = *bytes.get(at)? {
            length = length.checked_mul(10)? + usize::from(digit - b'0');
            at += 1;
        }
        at += usize::from(!self.is_legacy && bytes[at] == b'_');
        let segment;
        (segment, self.rest) = self.rest[at..].split_at_checked(length)?;
        Some(segment)
    }
}

/// A readable path, such as `shop::cache::ENTRIES`. For a static in a trait's method, it begins with
/// the path of the type.
pub(super) fn path(symbol: &str) -> Option<String> {
    let mut path = String::new();
    for mut segment in segments(symbol)? {
        if segment.starts_with("_$") {
            segment = segment.strip_prefix("_$LT$").unwrap_or_default().split('$').next()?;
        }
        if !segment.is_empty() {
            path += if path.is_empty() { "" } else { "::" };
            path += &segment.replace("..", "::");
        }
    }
    Some(path)
}

/// The identifiers of a function's path, without allocating. For the method of a trait, they begin
/// with the path of the type, or with that of the trait if the type is a parameter.
#[cfg(any(target_arch = "x86_64", test))]
pub(super) fn identifiers(symbol: &str) -> impl Iterator<Item = &str> {
    segments(symbol).into_iter().flatten().flat_map(|segment| {
        segment.split('$').find(|part| part.contains("..")).unwrap_or(segment).split("..")
    })
}

/// Whether `path` is `parent` or lies within it.
pub(super) fn is_below(path: &str, parent: &str) -> bool {
    path.strip_prefix(parent).is_some_and(|rest| rest.is_empty() || rest.starts_with("::"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_manglings_give_the_same_paths() {
        for (symbol, expected) in [
            ("_ZN3log5STATE17h0123456789abcdefE", Some("log::STATE")),
            ("_ZN3log5STATE17h0123456789abcdefE.0.llvm.17", Some("log::STATE")),
            ("_RNvCs7qp2U7fqm6G_3log5STATE.llvm.12", Some("log::STATE")),
            ("_ZN4mine3log5STATE17h0123456789abcdefE", Some("mine::log::STATE")),
            ("_RNvNtCs7qp2U7fqm6G_4mine3log5STATE", Some("mine::log::STATE")),
            ("_RNvNCNvCs7q_1a1f0s_10___CALLSITE", Some("a::f::__CALLSITE")),
            ("_ZN1a28_$u7b$$u7b$closure$u7d$$u7d$1X17h0123456789abcdefE", Some("a::X")),
            ("_ZN26_$LT$a..B$u20$as$u20$C$GT$4LAZY17h0123456789abcdefE", Some("a::B::LAZY")),
            ("_ZN7rocksdb17hash_table_bucketE", None),
            ("sqlite3Config", None),
        ] {
            assert_eq!(path(symbol).as_deref(), expected, "{symbol}");
        }
    }

    #[test]
    fn the_identifiers_of_a_function_begin_with_its_crate() {
        for (symbol, expected) in [
            ("_ZN3std4sync14Mutex$LT$T$GT$4lock17h0123456789abcdefE", "std sync"),
            ("_ZN26_$LT$a..B$u20$as$u20$C$GT$4poll17h0123456789abcdefE", "a B"),
            ("_ZN26_$LT$F$u20$as$u20$c..D$GT$4poll17h0123456789abcdefE", "c D"),
            ("_RINvNtCs7qp2U7fqm6G_4core4sync3casmE", "core sync"),
            ("sqlite3_step", ""),
        ] {
            assert_eq!(identifiers(symbol).take(2).collect::<Vec<_>>().join(" "), expected);
        }
    }

    #[test]
    fn a_parent_matches_whole_segments_from_the_root() {
        assert!(is_below("log::STATE", "log") && is_below("log::STATE", "log::STATE"));
        assert!(!is_below("mine::log::STATE", "log") && !is_below("logs::STATE", "log"));
    }
}
