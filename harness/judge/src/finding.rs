//! A violation with its sentence. Decisions read the former, and people the latter.

use aftermath_record::grounds::{Property, Violation};
use aftermath_record::record::Checker;

/// A violation that a checker found.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Finding {
    pub violation: Violation,
    /// The reason in the record.
    pub text: String,
}

impl Finding {
    /// A violation that concerns no property of the claimed guarantee, such as that of an invariant.
    pub fn new(checker: Checker, text: String) -> Finding {
        Finding { violation: Violation { checker, property: None }, text }
    }

    /// A violation of the property of the claimed guarantee that this checker checks.
    pub fn of_claim(checker: Checker, text: String) -> Finding {
        Finding { violation: Violation { checker, property: Property::checked_by(checker) }, text }
    }

    /// Whether the start of a stream proves it. A missing output may still come, and a replica that
    /// is not ready may become so, but a duplicate or a wrong value stays.
    pub(crate) fn is_irreversible(&self) -> bool {
        matches!(
            self.violation.checker,
            Checker::Duplicate
                | Checker::WrongValue
                | Checker::Unexpected
                | Checker::Ledger
                | Checker::Reference
                | Checker::ConfirmedBeforeDurable
        )
    }
}
