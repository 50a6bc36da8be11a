//! Reads the operators of a vertex from its name, such as `parse -> (large -> a: Writer, b: Writer)`.
//!
//! An arrow leads to the next operator, and parentheses after it enclose branches. The name of an
//! operator can have parentheses and commas of its own, as in `Calc(select=[a, b])`.

const ARROW: &str = " -> ";
const NEXT_BRANCH: &str = ", ";
/// Flink shortens the name of an operator to so many characters in the ids of its metrics.
const ID_LENGTH_MAX: usize = 80;

/// The operators of one vertex, upstream first.
pub struct Chain(Vec<Link>);

struct Link {
    /// The name of the operator as the ids of its metrics spell it.
    id: String,
    /// The position of the operator that sends to this one.
    sender: Option<usize>,
}

impl Chain {
    pub fn parse(vertex_name: &str) -> Chain {
        let mut links = Vec::new();
        let mut sender = None;
        // The operators whose branches are still open.
        let mut forks = Vec::new();
        let mut rest = vertex_name;
        loop {
            let (name, after) = rest.split_at(name_length(rest, !forks.is_empty()));
            let id = name.chars().take(ID_LENGTH_MAX).collect::<String>();
            links.push(Link { id: id.replace([' ', '.', ':', ','], "_"), sender });
            rest = after;
            while let Some(after) = rest.strip_prefix(')') {
                forks.pop();
                rest = after;
            }
            if let Some(after) = rest.strip_prefix(ARROW) {
                sender = Some(links.len() - 1);
                rest = after;
                if let Some(after) = rest.strip_prefix('(') {
                    forks.push(sender);
                    rest = after;
                }
            } else if let (Some(after), Some(fork)) = (rest.strip_prefix(NEXT_BRANCH), forks.last())
            {
                sender = *fork;
                rest = after;
            } else {
                return Chain(links);
            }
        }
    }

    /// The positions of the operators with this id.
    pub fn positions(&self, id: &str) -> Vec<usize> {
        (0..self.0.len()).filter(|position| self.0[*position].id == id).collect()
    }

    /// The ids of the operators that records pass before they reach this one.
    pub fn upstream(&self, position: usize) -> impl Iterator<Item = &str> {
        let senders = std::iter::successors(self.0[position].sender, |next| self.0[*next].sender);
        senders.map(|sender| self.0[sender].id.as_str())
    }

    /// The id of the operator whose output is exactly the input of this one, if that id is unique.
    /// An operator with several branches may send different records to each.
    pub fn feeder(&self, position: usize) -> Option<&str> {
        let sender = self.0[position].sender?;
        let branches = self.0.iter().filter(|link| link.sender == Some(sender)).count();
        let id = self.0[sender].id.as_str();
        (branches == 1 && self.positions(id).len() == 1).then_some(id)
    }
}

/// The length of the name of the operator with which a text starts, in bytes.
fn name_length(text: &str, is_in_branch: bool) -> usize {
    let mut depth = 0_usize;
    for (at, character) in text.char_indices() {
        let rest = &text[at..];
        let ends_branch = is_in_branch && (character == ')' || rest.starts_with(NEXT_BRANCH));
        if depth == 0 && (ends_branch || rest.starts_with(ARROW)) {
            return at;
        }
        match character {
            '(' => depth += 1,
            ')' => depth = depth.saturating_sub(1),
            _ => {}
        }
    }
    text.len()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn links(name: &str) -> Vec<(String, Option<usize>)> {
        Chain::parse(name).0.into_iter().map(|link| (link.id, link.sender)).collect()
    }

    #[test]
    fn branches_are_told_from_the_parentheses_of_a_name() {
        let expected = [
            ("Source__a_b", None),
            ("Calc(select=[x__y])", Some(0)),
            ("c", Some(1)),
            ("d__Writer", Some(1)),
            ("e", Some(0)),
            ("f", Some(4)),
        ];
        assert_eq!(
            links("Source: a.b -> (Calc(select=[x, y]) -> (c, d: Writer), e -> f)"),
            expected.map(|(id, sender)| (id.to_string(), sender))
        );
    }

    #[test]
    fn a_name_with_unbalanced_parentheses_ends() {
        for (name, count) in [("", 1), ("a) -> b", 2), ("a -> (b", 2), ("a -> (b))), ü", 2)] {
            assert_eq!(links(name).len(), count, "{name}");
        }
    }
}
