//! One accepted finding, and the rule by which it accepts a run.

use aftermath_record::summary::symptom::Symptom;
use serde::Deserialize;

/// A `[[finding]]` of the file.
#[derive(Clone, PartialEq, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct KnownFinding {
    pub name: String,
    #[serde(default)]
    pub reason: String,
    pub scenario: String,
    pub case: String,
    /// The options of the sweep that has found it. Only a sweep with the same can call it fixed.
    pub options: String,
    pub symptoms: Vec<Symptom>,
}

impl KnownFinding {
    pub fn is_of(&self, scenario: &str, case: &str) -> bool {
        self.scenario == scenario && self.case == case
    }

    /// Its symptom with the same fault at the same place.
    pub fn at_place_of(&self, seen: &Symptom) -> Option<usize> {
        self.symptoms.iter().position(|own| own.fault == seen.fault && own.place == seen.place)
    }

    /// Whether it has each kind of harm at that place. The size depends on the input that a fault
    /// meets, so the largest of the same fault at any place is the limit.
    pub fn accepts(&self, seen: &Symptom) -> bool {
        let Some(own) = self.at_place_of(seen) else { return false };
        let of_fault = self.symptoms.iter().filter(|it| it.fault == seen.fault);
        let limit = |kind: &String| of_fault.clone().filter_map(|it| it.harm.get(kind)).max();
        let mut harm = seen.harm.iter();
        harm.all(|(kind, size)| {
            self.symptoms[own].harm.contains_key(kind) && Some(size) <= limit(kind)
        })
    }

    pub fn add(&mut self, seen: &Symptom) {
        let Some(own) = self.at_place_of(seen) else {
            self.symptoms.push(seen.clone());
            return self.symptoms.sort();
        };
        for (kind, size) in &seen.harm {
            let limit = self.symptoms[own].harm.entry(kind.clone()).or_default();
            *limit = (*size).max(*limit);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn symptom(fault: &str, place: &str, harm: &[(&str, u64)]) -> Symptom {
        let harm = harm.iter().map(|(kind, size)| (kind.to_string(), *size)).collect();
        Symptom { fault: fault.into(), place: place.into(), harm }
    }

    #[test]
    fn another_fault_or_place_and_other_or_greater_harm_are_not_accepted() {
        let text = String::new;
        let symptoms = vec![
            symptom("process-crash", "a", &[("lost in orders", 1), ("lost in lines", 2)]),
            symptom("power-loss", "a", &[("lost in orders", 40)]),
            symptom("process-crash", "b", &[("lost in lines", 1)]),
        ];
        let known = KnownFinding {
            name: text(),
            reason: text(),
            scenario: text(),
            case: text(),
            options: text(),
            symptoms,
        };
        let accepts = |fault, place, harm| known.accepts(&symptom(fault, place, &[harm]));
        assert!(accepts("process-crash", "a", ("lost in orders", 1)));
        assert!(accepts("process-crash", "b", ("lost in lines", 2)));
        assert!(!accepts("process-stop", "a", ("lost in orders", 1)));
        assert!(!accepts("process-crash", "c", ("lost in orders", 1)));
        assert!(!accepts("process-crash", "b", ("lost in orders", 1)));
        assert!(!accepts("process-crash", "a", ("lost in orders", 2)));
    }
}
