//! Finds many secrets in a text, at a cost that hardly grows with their number.

use std::collections::BTreeSet;
use std::ops::Bound::{Included, Unbounded};

/// Up to this number of secrets, one pass over the text for each is faster than a look-up at each byte.
const PASSES_MAX: usize = 64;

/// Each occurrence of a secret in a text, with its offset, in no particular order. No secret may be
/// empty. Of two occurrences of one secret that overlap, the second may be missing.
pub fn occurrences<'s>(secrets: &'s BTreeSet<String>, text: &str) -> Vec<(usize, &'s String)> {
    let mut found = Vec::new();
    if secrets.len() <= PASSES_MAX {
        for secret in secrets.iter().filter(|secret| text.contains(secret.as_str())) {
            found.extend(text.match_indices(secret.as_str()).map(|(at, _)| (at, secret)));
        }
        return found;
    }
    for (at, _) in text.char_indices() {
        // Each secret with which the rest of the text starts sorts before that rest. It is also a
        // prefix of every secret between the two, so each miss shortens the rest.
        let mut rest = &text[at..];
        while !rest.is_empty()
            && let Some(secret) = secrets.range::<str, _>((Unbounded, Included(rest))).next_back()
        {
            let mut common = rest.bytes().zip(secret.bytes()).take_while(|(a, b)| a == b).count();
            if common == secret.len() {
                found.push((at, secret));
                common -= 1;
            }
            rest = &rest[..rest.floor_char_boundary(common)];
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_look_up_finds_nested_secrets_as_the_passes_do() {
        let mut secrets = BTreeSet::from(["pä", "pässe", "pässwort", "sw", "t!"].map(String::from));
        let found = |secrets: &BTreeSet<String>| {
            let found = occurrences(secrets, "pö pässwort! päss").into_iter();
            BTreeSet::from_iter(found.map(|(at, secret)| format!("{at:02} {secret}")))
        };
        let expected = ["04 pä", "04 pässwort", "08 sw", "12 t!", "15 pä"].map(String::from);
        assert_eq!(found(&secrets), expected.clone().into());
        secrets.extend((0..PASSES_MAX).map(|number| format!("päss{number}")));
        assert_eq!(found(&secrets), expected.into());
    }
}
