use aftermath::history::{Operation, Verdict};

pub fn ids_increase(history: &[Operation]) -> Verdict {
    let id = |index: usize| history[index].result()?.as_int();
    for later in 0..history.len() {
        let is_before =
            |earlier: &usize| history[*earlier].completed_ns < history[later].invoked_ns;
        let is_larger = |earlier: &usize| id(later).is_some() && id(*earlier) >= id(later);
        if let Some(earlier) = (0..later).filter(is_before).find(is_larger) {
            return Verdict::invalid("an id is not above an earlier one", vec![earlier, later]);
        }
    }
    Verdict::Valid
}
