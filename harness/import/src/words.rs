//! Splits a container's command into the words that its program gets.

/// A command can hold a quoted script, and that another one. Deeper quotes stay in their words.
const SCRIPT_DEPTH_MAX: usize = 3;

/// The words of a text as Compose and a shell split it. A text with an open quote is one word.
pub fn split(text: &str) -> Vec<String> {
    let mut words = shlex::split(text).unwrap_or_else(|| vec![text.to_string()]);
    // A backslash at the end of a line leaves an empty word.
    words.retain(|word| !word.is_empty());
    words
}

/// Splits the words that are scripts, as after `sh -c`. An option such as `-Dkey=10 s` stays one word,
/// since its value would otherwise lose its unit. Each word has the offset of its string in the file.
pub fn with_scripts_split(mut words: Vec<(String, usize)>) -> Vec<(String, usize)> {
    for _ in 0..SCRIPT_DEPTH_MAX {
        let mut finer: Vec<(String, usize)> = Vec::new();
        for (word, start) in words {
            let follows_option = finer.last().is_some_and(|(previous, _)| previous == "-D");
            let is_option = follows_option || word.starts_with("-D") || word.starts_with("--");
            let has_spaces = word.contains(|character: char| character.is_ascii_whitespace());
            if !has_spaces || (is_option && is_one_option(&word)) {
                finer.push((word, start));
            } else {
                finer.extend(split(&word).into_iter().map(|inner| (inner, start)));
            }
        }
        words = finer;
    }
    words
}

fn is_one_option(word: &str) -> bool {
    word.contains('=') && !word.split_ascii_whitespace().skip(1).any(|rest| rest.starts_with('-'))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_script_can_have_backslashes_and_comments() {
        let script = "# don't use -Dmode=none\nrun -Dinterval=10\\ s \\\n  -Dname=\\\"a";
        let words = with_scripts_split(vec![(script.to_string(), 0)]);
        let words = Vec::from_iter(words.iter().map(|(word, _)| word.as_str()));
        assert_eq!(words, ["run", "-Dinterval=10 s", "-Dname=\"a"]);
    }
}
