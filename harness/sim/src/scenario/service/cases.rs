//! The builder's methods for `[[case]]`.

use super::super::values::{Keys, string};
use super::ServiceScenario;
use std::fmt::{self, Debug};
use std::sync::Arc;

#[derive(Clone)]
pub struct Case {
    name: String,
    change: Arc<dyn Fn(ServiceScenario) -> ServiceScenario + Send + Sync>,
}

impl Debug for Case {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Case").field("name", &self.name).finish_non_exhaustive()
    }
}

impl ServiceScenario {
    /// Adds a case: this scenario as `change` returns it. Once there are cases, only they run.
    /// Cases that `change` adds are combined with this one. Name, seeds and checker are those of
    /// the whole scenario.
    #[must_use]
    pub fn case(
        mut self,
        name: &str,
        change: impl Fn(ServiceScenario) -> ServiceScenario + Send + Sync + 'static,
    ) -> ServiceScenario {
        self.cases.push(Case { name: name.to_string(), change: Arc::new(change) });
        self
    }

    /// Adds one [case](Self::case) for each value.
    ///
    /// # Panics
    /// If there are no values.
    #[must_use]
    #[track_caller]
    pub fn matrix<T: Clone + Debug + Send + Sync + 'static>(
        self,
        name: &str,
        values: impl IntoIterator<Item = T>,
        change: impl Fn(ServiceScenario, T) -> ServiceScenario + Clone + Send + Sync + 'static,
    ) -> ServiceScenario {
        let mut values = values.into_iter().peekable();
        assert!(values.peek().is_some(), "matrix `{name}` has no values; give it at least one");
        values.fold(self, |scenario, value| {
            let change = change.clone();
            scenario.case(&format!("{name} {value:?}"), move |case| change(case, value.clone()))
        })
    }

    /// The tables of all cases, with `prefix` before each name.
    pub(super) fn case_tables(&self, prefix: &str) -> String {
        let mut text = String::new();
        for Case { name, change } in &self.cases {
            let case = change(ServiceScenario { cases: Vec::new(), ..self.clone() });
            assert_eq!(
                case.seeds, self.seeds,
                "case `{name}` sets seeds; set them on the scenario"
            );
            assert!(
                Arc::ptr_eq(&case.service.hosts, &self.service.hosts)
                    || case.service.hosts.checker().is_none(),
                "case `{name}` sets a checker; set it on the scenario"
            );
            if !case.cases.is_empty() {
                text += &case.case_tables(&format!("{prefix}{name}, "));
                continue;
            }
            let set = case
                .tables()
                .fold(case.run.clone(), |set, (name, keys)| set.with(name, keys.inline()));
            let set = set.inline();
            let keys = Keys::default().with("name", string(&format!("{prefix}{name}")));
            text += &format!("\n[[case]]\n{}", keys.with("set", set).lines());
            text += &(case.expect_line() + &case.fault_tables("case.fault"));
        }
        text
    }
}
