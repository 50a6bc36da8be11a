//! Operators, each in its own file. To add one, write the file and its line in [`samples`].
//!
//! An operator drops payloads that it does not expect, such as a pair where it reads flights. So
//! one stream of mixed inputs can probe them all.

use crate::operator::Operator;
use crate::protocol::{MILLISECOND, SECOND, StreamId};

mod arrival_union;
mod clock_window;
mod currency;
mod event_time_window;
mod filter;
mod flight;
mod flight_delays;
mod fold;
mod hopping_window;
mod in_order;
mod keyed;
mod keyed_queue;
mod map;
mod merge;
mod new_sellers;
mod open_window;
mod padded;
mod panes;
mod queue;
mod rekey;
mod reorder_buffer;
mod running;
mod seller_join;
mod session_window;
mod sliding_window;
mod sorted_union;
#[cfg(test)]
mod testing;
mod timeout_window;
mod tumbling_window;
mod union;
mod window_result;
mod windowed_join;
pub(crate) mod wrapper;

pub use arrival_union::ArrivalUnion;
pub use clock_window::ClockWindow;
pub use currency::Currency;
pub use filter::{Filter, Predicate};
pub use flight_delays::FlightDelays;
pub use hopping_window::HoppingWindow;
pub use in_order::InOrder;
pub use map::Map;
pub use new_sellers::NewSellers;
pub use padded::Padded;
pub use rekey::Rekey;
pub use running::{Running, RunningKind};
pub use seller_join::SellerJoin;
pub use session_window::SessionWindow;
pub use sliding_window::SlidingWindow;
pub use sorted_union::SortedUnion;
pub use timeout_window::TimeoutWindow;
pub use tumbling_window::TumblingWindow;
pub use union::Union;
pub use window_result::WindowResult;
pub use windowed_join::WindowedJoin;

/// An operator to probe.
pub struct Sample {
    /// Printed by a failing probe.
    pub name: &'static str,
    /// How many input streams it is connected to; they are numbered from 0.
    pub streams: u16,
    /// Empty.
    pub operator: Box<dyn Operator>,
}

/// Every operator once. Each is tested for its class, its deltas and its `needs` without any
/// further line.
pub fn samples() -> Vec<Sample> {
    let below = Predicate::EveryValueBelow(6);
    let gap = 200 * MILLISECOND;
    vec![
        sample("map", 1, Map),
        sample("filter, every value below 6", 1, Filter::new(below)),
        sample("filter, even value", 1, Filter::new(Predicate::EvenValue)),
        sample("filter, odd value", 1, Filter::new(Predicate::OddValue)),
        sample("filter, plausible flight", 1, Filter::new(Predicate::PlausibleFlight)),
        sample("filter, person", 1, Filter::new(Predicate::Person)),
        sample("filter, local person", 1, Filter::new(Predicate::LocalPerson)),
        sample("filter, auction", 1, Filter::new(Predicate::Auction)),
        sample("filter, auction of category 10", 1, Filter::new(Predicate::AuctionOfCategoryTen)),
        sample("filter, bid", 1, Filter::new(Predicate::Bid)),
        sample("rekey", 1, Rekey::new(3, true)),
        sample("currency", 1, Currency),
        sample("running count", 1, Running::new(RunningKind::Count)),
        sample("running sum", 1, Running::new(RunningKind::Sum)),
        sample("padded sum", 1, Padded::new(Box::new(Running::new(RunningKind::Sum)), 0)),
        sample("tumbling window", 1, TumblingWindow::new(SECOND)),
        sample("tumbling maximum", 1, TumblingWindow::new(SECOND).with_result(WindowResult::Max)),
        sample("hopping window", 1, HoppingWindow::new(SECOND, 300 * MILLISECOND)),
        sample("session window", 1, SessionWindow::with_longest_session(gap, 2 * SECOND)),
        sample("sliding window", 1, SlidingWindow::new(SECOND)),
        sample("timeout window", 1, TimeoutWindow::new(200 * MILLISECOND)),
        sample("clock window", 1, ClockWindow::new(SECOND)),
        sample("flight delays", 1, FlightDelays::default()),
        sample("arrival union", 2, ArrivalUnion::default()),
        sample("sorted union", 2, SortedUnion::default()),
        sample("union", 2, Union::default()),
        sample("merging sum", 2, InOrder::new(Box::new(Running::new(RunningKind::Sum)))),
        sample("windowed join", 2, WindowedJoin::new(SECOND)),
        sample("seller join", 2, SellerJoin::default()),
        sample("new sellers", 2, NewSellers::new(2 * SECOND)),
    ]
}

fn sample(name: &'static str, streams: u16, mut operator: impl Operator + 'static) -> Sample {
    operator.connect(&(0..streams).map(StreamId).collect::<Vec<_>>());
    Sample { name, streams, operator: Box::new(operator) }
}
