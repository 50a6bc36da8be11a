//! Divides the CPU time of a search between the styles of run.
//!
//! No style finds every bug, and one run can cost ten times as much as another. So each style gets a
//! share of the cost, and not of the runs. The cost of a run is its number of system calls, which
//! follows its CPU time closely and is the same each time.

/// How a run gets its faults.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Style {
    /// A row of episodes, each with a fault at a step that it has shown before.
    Episodes,
    /// Random episodes, and faults that wait for steps beside them.
    Traps,
    /// A few long faults at random times.
    Blind,
    /// The start of an earlier run, a fault at one of its points, and then episodes.
    Replay,
}

/// Each style with its share in percent.
const SHARES: [(Style, u64); 4] =
    [(Style::Episodes, 20), (Style::Traps, 25), (Style::Blind, 35), (Style::Replay, 20)];

/// What each style has had so far, in the order of [`SHARES`].
#[derive(Default)]
pub struct Accounts([Account; SHARES.len()]);

#[derive(Clone, Copy, Default)]
struct Account {
    /// Runs are planned before the latest ones are over, so this can be more than `measured`.
    planned: u64,
    measured: u64,
    /// The cost of the measured runs.
    cost: u64,
}

impl Accounts {
    /// Chooses the style that is furthest behind its share, and counts a run of it.
    pub fn next(&mut self) -> Style {
        let all_cost: u64 = self.0.iter().map(|account| account.cost).sum();
        let all_measured: u64 = self.0.iter().map(|account| account.measured).sum();
        let usual_cost = all_cost.checked_div(all_measured).unwrap_or(0);
        let spent = |index: &usize| {
            let Account { planned, measured, cost } = self.0[*index];
            let mean_cost = cost.checked_div(measured).unwrap_or(usual_cost).max(1);
            planned * mean_cost * 1_000 / SHARES[*index].1
        };
        let index = (0..SHARES.len()).min_by_key(spent).expect("there are styles");
        self.0[index].planned += 1;
        SHARES[index].0
    }

    /// Counts a run whose style was not chosen here.
    pub fn count(&mut self, style: Style) {
        self.of(style).planned += 1;
    }

    /// Takes the cost of a run that is over.
    pub fn charge(&mut self, style: Style, cost: u64) {
        let account = self.of(style);
        account.measured += 1;
        account.cost += cost;
    }

    fn of(&mut self, style: Style) -> &mut Account {
        &mut self.0[SHARES.iter().position(|(own, _)| *own == style).expect("each has a share")]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_style_with_cheap_runs_gets_more_of_them_for_its_share() {
        let mut accounts = Accounts::default();
        for _ in 0..2_000 {
            let style = accounts.next();
            accounts.charge(style, if style == Style::Blind { 100 } else { 1_000 });
        }
        let all: u64 = accounts.0.iter().map(|account| account.cost).sum();
        for (account, (style, share)) in accounts.0.iter().zip(SHARES) {
            assert!((100 * account.cost / all).abs_diff(share) <= 1, "{style:?}");
        }
    }
}
