//! Names the characters that editors, web pages and shells put into a text, and that nobody sees
//! there. A parser only says what it expected, and the line seems to have just that.

/// Something in a line that looks like ordinary syntax, or like nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Lookalike {
    /// Its name, with an article.
    pub what: &'static str,
    /// What to do about it, as an imperative.
    pub fix: &'static str,
}

impl Lookalike {
    /// The first one of a line.
    pub fn in_line(line: &str) -> Option<Lookalike> {
        if line.trim_start().starts_with("```") {
            return Some(Lookalike { what: "a code fence of Markdown", fix: "remove the line" });
        }
        let mut characters = line.char_indices();
        characters.find_map(|(offset, character)| {
            Lookalike::of(&line[..offset], character, &line[offset + character.len_utf8()..])
        })
    }

    /// Dashes and wide colons also occur in prose, so they count only where syntax would stand.
    fn of(before: &str, character: char, after: &str) -> Option<Lookalike> {
        let follows_word = before.ends_with(|last: char| last.is_ascii_alphanumeric());
        let precedes_word = after.starts_with(|next: char| next.is_ascii_alphanumeric());
        let (what, fix) = match character {
            '\0' => ("zero bytes, as in UTF-16", "save the whole file as UTF-8"),
            '\u{fffd}' => ("a character that is not UTF-8", "type it again, and save as UTF-8"),
            '\u{1a}' => ("the end-of-file mark Ctrl-Z", "remove it"),
            '\u{a0}' => ("a no-break space (U+00A0)", "replace it with a plain space"),
            '\u{2000}'..='\u{200a}' | '\u{202f}' | '\u{3000}' => {
                ("a typographic space", "replace it with a plain space")
            }
            '\u{ad}' | '\u{200b}' | '\u{2060}' => ("an invisible character", "type the line again"),
            '\u{feff}' => ("a byte order mark, as in joined files", "type the line again"),
            '“' | '”' | '„' | '‘' => {
                ("typographic quotes", "replace them with straight ones")
            }
            '\u{2010}'..='\u{2014}' | '\u{2212}' if precedes_word => {
                ("a typographic dash", "replace it with `-`")
            }
            '：' | '＝' if follows_word => {
                ("a full-width `:` or `=`", "replace it with the plain one")
            }
            _ => return None,
        };
        Some(Lookalike { what, fix })
    }

    /// A sentence about the line that an error shows.
    pub(crate) fn hint(self) -> String {
        format!("this line has {}; {}", self.what, self.fix)
    }
}
