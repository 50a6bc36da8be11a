//! Splits a container's command into the words that its program gets.

/// A command can hold a quoted script, and that another one. Deeper quotes stay in their words.
const SCRIPT_DEPTH_MAX: usize = 3;

/// The words of a text as Compose and a shell split it: quotes keep spaces in a word, and are removed.
pub fn split(text: &str) -> Vec<String> {
    let mut words = Vec::new();
    let mut word = String::new();
    let mut open_quote = None;
    for character in text.chars() {
        if open_quote == Some(character) {
            open_quote = None;
        } else if open_quote.is_none() && matches!(character, '"' | '\'') {
            open_quote = Some(character);
        } else if open_quote.is_none() && character.is_ascii_whitespace() {
            words.push(std::mem::take(&mut word));
        } else {
            word.push(character);
        }
    }
    words.push(word);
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
