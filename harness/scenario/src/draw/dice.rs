//! The random choices of `all = true`.

use aftermath_core::seed::Draw;

/// Without a random stream, every choice is the plain one: the first value, and nothing rare.
pub struct Dice(pub Option<Draw>);

impl Dice {
    pub fn is_plain(&self) -> bool {
        self.0.is_none()
    }

    pub fn below(&mut self, bound: u64) -> u64 {
        self.0.as_mut().map_or(0, |draw| draw.below(bound))
    }

    /// Whether something happens that does once in so many draws.
    pub fn one_in(&mut self, draws: u64) -> bool {
        self.below(draws) == draws - 1
    }

    /// One of the values, of which there is at least one.
    pub fn pick<T: Clone>(&mut self, values: &[T]) -> T {
        values[self.below(values.len() as u64) as usize].clone()
    }

    /// One of these percentages of a quantity.
    pub fn percent(&mut self, of: u64, percentages: &[u64]) -> u64 {
        of.saturating_mul(self.pick(percentages)) / 100
    }
}
