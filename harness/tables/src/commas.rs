//! Decimal commas. Where semicolons separate the columns, the sign in `12.500` or `12,500` may
//! separate thousands, and only the other numbers of its column can tell.

use crate::diagnostic::{Diagnostic, Problem};
use crate::{meaning, number};
use std::cell::{Cell, OnceCell};

pub struct Commas {
    /// Whether semicolons separate the columns, so that a comma is the decimal sign.
    may_occur: bool,
    are_seen: bool,
    columns: Vec<Column>,
}

/// The signs, in the order of the arrays of a [`Column`].
const SIGNS: [char; 2] = ['.', ','];

#[derive(Clone, Default)]
struct Column {
    /// Whether a number has the sign where it can only be the decimal sign.
    is_decimal: [Cell<bool>; 2],
    /// Whether a number has it where it may separate thousands.
    is_grouped: [Cell<bool>; 2],
    /// The error for the first such number that must be read.
    errors: [OnceCell<Diagnostic>; 2],
}

impl Commas {
    pub fn new(columns: usize) -> Commas {
        Commas { may_occur: false, are_seen: false, columns: vec![Column::default(); columns] }
    }

    /// Looks for decimal commas in the next block of a file with semicolons.
    pub fn look(&mut self, text: &str) {
        let is_decimal = |cell: &str| {
            let cell = cell.trim().trim_matches('"');
            cell.contains(',')
                && meaning::number(&cell.replace('.', "").replace(',', ".")).is_some()
        };
        self.may_occur = true;
        self.are_seen =
            self.are_seen || (text.contains(',') && text.split([';', '\n']).any(is_decimal));
    }

    /// Notes what a cell shows about its column. Returns the sign that may separate thousands in it.
    #[inline]
    pub fn note(&self, nth: usize, text: &str) -> Option<usize> {
        let Column { is_decimal, is_grouped, .. } = self.may_occur.then(|| &self.columns[nth])?;
        let sign = SIGNS.iter().position(|sign| may_separate_thousands(text, *sign));
        if let Some(sign) = sign {
            is_grouped[sign].set(true);
        } else if text.rfind('.') > text.rfind(',') {
            is_decimal[0].update(|is| is || meaning::number(&text.replace(',', "")).is_some());
        } else {
            is_decimal[1].update(|is| is || number::with_point(text).is_some());
        }
        sign
    }

    /// Rejects an ambiguous number, now or in [`Commas::finish`].
    #[inline]
    pub fn check(
        &self,
        nth: usize,
        text: &str,
        at: impl Fn(Problem) -> Diagnostic,
    ) -> Result<(), Problem> {
        let Some(sign) = self.note(nth, text) else { return Ok(()) };
        let wrong = || {
            let message =
                format!("`{text}` is ambiguous: `{}` may separate thousands", SIGNS[sign]);
            let [whole, decimal] =
                ["", [",", "."][sign]].map(|with| text.replace(SIGNS[sign], with));
            Problem::new(message).help(format!("write {whole} or {decimal}"))
        };
        if SIGNS[sign] == '.' && self.are_seen {
            return Err(wrong());
        }
        self.columns[nth].errors[sign].get_or_init(|| at(wrong()));
        Ok(())
    }

    /// For each column, whether it has a number that the rest of it has not shown to be a decimal one.
    /// Another column may hold versions, so it can raise a doubt and never settles one.
    pub fn finish(self) -> Result<Vec<bool>, Diagnostic> {
        let has_any_points = self.columns.iter().any(|column| column.is_decimal[0].get());
        let is_in_doubt = |Column { is_decimal, is_grouped, mut errors }| {
            let [has_points, has_commas] = is_decimal.map(Cell::into_inner);
            let is_open = [self.are_seen || !has_points, has_any_points && !has_commas];
            let signs = (0..SIGNS.len()).filter(|sign| is_open[*sign] && is_grouped[*sign].get());
            let error = signs.clone().find_map(|sign| errors[sign].take());
            error.map_or(Ok(signs.count() > 0), Err)
        };
        self.columns.into_iter().map(is_in_doubt).collect()
    }
}

fn may_separate_thousands(text: &str, sign: char) -> bool {
    let Some((whole, fraction)) = text.trim_start_matches(['+', '-']).split_once(sign) else {
        return false;
    };
    let is_group = (1..=3).contains(&whole.len()) && !whole.starts_with('0') && fraction.len() == 3;
    is_group && whole.bytes().chain(fraction.bytes()).all(|byte| byte.is_ascii_digit())
}
