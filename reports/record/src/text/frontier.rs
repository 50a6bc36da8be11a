//! The words for the guarantee of a frontier, and for the reasons that keep a row off it.

use crate::format::quantity::Quantity;
use crate::summary::frontier::{Drift, Objection, Observed};
use crate::words::{INCOMPLETE, title};

impl Objection {
    pub fn words(self) -> &'static str {
        match self {
            Objection::Broken => "broken",
            Objection::Incomplete => INCOMPLETE,
            Objection::Inconclusive => "inconclusive",
            Objection::Untested => "not tested by a fault",
            Objection::NoGuarantee => "no guarantee",
            Objection::NotCovered => "not covered",
            Objection::Planted => "planted bug",
        }
    }
}

impl Observed {
    pub fn words(&self) -> &str {
        match self {
            Observed::Delivery(delivery) => delivery.badge().words,
            Observed::History(words) => words,
        }
    }
}

impl Drift {
    pub fn words(self, quantity: Quantity) -> String {
        let title = title(quantity);
        match self {
            Drift::Grows => format!("{title} grows with uptime"),
            Drift::Overloaded => format!("overloaded, so {title} depends on uptime"),
            Drift::TimesOut => format!("checkpoints time out, so {title} depends on uptime"),
        }
    }
}
