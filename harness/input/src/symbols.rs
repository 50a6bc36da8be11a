//! The distinct texts of a recorded stream, numbered in the order of their first appearance.

use aftermath_tables::diagnostic::Problem;
use aftermath_tables::notation;
use std::collections::BTreeMap;

/// The most bytes of all distinct texts together.
const BYTES_MAX: usize = 256 << 20;

/// Among more texts than this, such as ids, some are alike by chance.
const CATEGORIES_MAX: usize = 1_000;

#[derive(Default)]
pub struct Symbols {
    numbers: BTreeMap<String, u32>,
    bytes: usize,
}

impl Symbols {
    pub fn number(&mut self, text: &str) -> Result<u32, Problem> {
        if let Some(number) = self.numbers.get(text) {
            return Ok(*number);
        }
        self.bytes += text.len();
        if self.is_full() {
            let wrong = format!("the distinct keys have more than {} MiB", BYTES_MAX >> 20);
            let help = "choose a column with shorter keys, or read fewer rows with `take`";
            return Err(Problem::new(wrong).help(help));
        }
        let number = self.numbers.len() as u32;
        self.numbers.insert(text.to_string(), number);
        Ok(number)
    }

    /// Whether a text was rejected.
    pub fn is_full(&self) -> bool {
        self.bytes > BYTES_MAX
    }

    /// The texts, by number.
    pub fn into_list(self) -> Vec<String> {
        let mut list = vec![String::new(); self.numbers.len()];
        self.numbers.into_iter().for_each(|(text, number)| list[number as usize] = text);
        list
    }
}

/// Warnings about texts that may not be what the user means: two spellings of one, and a total.
pub fn warnings(texts: &[String]) -> Vec<String> {
    let mut first = BTreeMap::new();
    let categories = texts.iter().filter(|text| text.len() <= notation::LENGTH_MAX);
    let references = categories.filter(|_| texts.len() <= CATEGORIES_MAX).find_map(|text| {
        let other = *first.entry(notation::folded(text.chars())).or_insert(text);
        let cause = notation::cause(other, text).filter(|_| other != text)?;
        Some(format!("`{other}` and `{text}` count as different keys, but {cause}."))
    });
    references.into_iter().chain(texts.last().and_then(|last| notation::total(last))).collect()
}
