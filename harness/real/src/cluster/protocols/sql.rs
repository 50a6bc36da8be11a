//! Names SQL statements by their verb and first table, such as `INSERT payments`.

use super::exchanges::{Name, Weight, push_folded};

/// Words that may stand between a verb and its table.
const MODIFIERS: &str = "CONCURRENTLY DELAYED EXISTS FROM HIGH_PRIORITY IF IGNORE INTO LATERAL \
    LOW_PRIORITY NOT ONLY TABLE TABLES";
/// Words that may stand between `CREATE` and the kind of object.
const QUALITIES: &str = "MATERIALIZED OR REPLACE TEMP TEMPORARY UNIQUE UNLOGGED";

/// The dialects differ in how they write strings and comments.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Dialect {
    Postgres,
    Mysql,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Token<'a> {
    Word(&'a str),
    /// An identifier in quotes, which is never a keyword.
    Quoted(&'a str),
    Literal,
    Symbol(char),
}

impl Token<'_> {
    /// Tells whether this is one of the keywords, which are separated by spaces.
    fn is(&self, keywords: &str) -> bool {
        let Token::Word(word) = self else { return false };
        keywords.split(' ').any(|keyword| keyword.eq_ignore_ascii_case(word))
    }
}

/// Returns the names of the statements in `text`. There is at least one.
pub fn names(text: &str, dialect: Dialect) -> Vec<Name> {
    let mut names = Vec::new();
    for statement in tokens(text, dialect).split(|token| *token == Token::Symbol(';')) {
        if let Some(name) = name(statement) {
            push_folded(&mut names, name);
        }
    }
    if names.is_empty() {
        // Pools send an empty query to see whether a connection is alive.
        names.push(Name::new(Weight::Heartbeat, "ping"));
    }
    names
}

/// Returns the name of the first statement in `text`.
pub fn first_name(text: &str, dialect: Dialect) -> Name {
    names(text, dialect).swap_remove(0)
}

fn name(statement: &[Token]) -> Option<Name> {
    let mut start = statement.iter().position(|token| *token != Token::Symbol('('))?;
    if statement[start].is("WITH") {
        start = main_verb(statement).unwrap_or(start);
    }
    let rest = &statement[start + 1..];
    let Some(verb) = keyword(&statement[start..]) else { return Some(Name::work("query")) };
    let two_words = keyword(rest).map_or(verb.clone(), |second| format!("{verb} {second}"));
    Some(match verb.as_str() {
        "SELECT" => Name::work(&verb).on(&source(rest)),
        "DELETE" => {
            let from = rest.iter().position(|token| token.is("FROM")).unwrap_or(0);
            Name::work(&verb).on(&table(&rest[from..]))
        }
        "COPY" if rest.first() == Some(&Token::Symbol('(')) => Name::work(&verb).on(&source(rest)),
        "INSERT" | "REPLACE" | "MERGE" | "UPDATE" | "COPY" | "TRUNCATE" | "LOCK" | "CALL"
        | "EXECUTE" | "LISTEN" | "UNLISTEN" | "NOTIFY" => Name::work(&verb).on(&table(rest)),
        "CREATE" | "ALTER" | "DROP" => {
            let kind = rest.iter().position(|token| !token.is(QUALITIES));
            let object = &rest[kind.unwrap_or(0)..];
            match keyword(object) {
                Some(kind) if object[0].is("TABLE INDEX VIEW") => {
                    Name::work(&format!("{verb} {kind}")).on(&table(&object[1..]))
                }
                Some(kind) => Name::work(&format!("{verb} {kind}")),
                None => Name::work(&verb),
            }
        }
        "START" | "XA" => Name::work(&two_words),
        "COMMIT" | "ROLLBACK" | "PREPARE" if rest.first().is_some_and(is_second_verb) => {
            Name::work(&two_words)
        }
        "SET" | "USE" | "DEALLOCATE" => Name::new(Weight::Setup, &verb),
        _ => Name::work(&verb),
    })
}

fn is_second_verb(token: &Token) -> bool {
    token.is("TO PREPARED TRANSACTION")
}

/// Returns the first token in capitals, if it can be a keyword.
fn keyword(tokens: &[Token]) -> Option<String> {
    let Token::Word(word) = tokens.first()? else { return None };
    let fits = word.len() <= 16 && word.bytes().all(|byte| byte.is_ascii_alphabetic());
    fits.then(|| word.to_ascii_uppercase())
}

/// Finds the verb that names a statement with `WITH`: the first that writes, or else the first.
fn main_verb(statement: &[Token]) -> Option<usize> {
    let write = statement.windows(2).position(|pair| {
        matches!(pair[0], Token::Symbol('(' | ')')) && pair[1].is("INSERT UPDATE DELETE MERGE")
    });
    write.map(|before| before + 1).or_else(|| statement.iter().position(|token| token.is("SELECT")))
}

/// Returns the first table that a `SELECT` reads, or else the first function that it calls.
fn source(tokens: &[Token]) -> String {
    // `FROM` also occurs within functions, as in `extract(year FROM day)`. Each open parenthesis
    // therefore notes whether it holds a query.
    let mut is_query = Vec::new();
    for (index, token) in tokens.iter().enumerate() {
        let rest = &tokens[index + 1..];
        if *token == Token::Symbol('(') {
            is_query.push(rest.first().is_some_and(|next| next.is("SELECT WITH")));
        } else if *token == Token::Symbol(')') {
            is_query.pop();
        } else if token.is("FROM") && is_query.last() != Some(&false) {
            let compares = index > 0 && tokens[index - 1].is("DISTINCT");
            let table = table(rest);
            if !compares && !table.is_empty() {
                return table;
            }
        }
    }
    let function = tokens.windows(2).find_map(|pair| match pair {
        [Token::Word(function), Token::Symbol('(')] => Some(*function),
        _ => None,
    });
    function.unwrap_or_default().to_owned()
}

/// Returns the table, with its schema, that follows any modifiers at the start of `tokens`.
fn table(tokens: &[Token]) -> String {
    let start = tokens.iter().take_while(|token| token.is(MODIFIERS)).count();
    let mut parts = Vec::new();
    for pair in tokens[start..].chunks(2) {
        let (Token::Word(part) | Token::Quoted(part)) = pair[0] else { break };
        parts.push(part);
        if pair.get(1) != Some(&Token::Symbol('.')) {
            break;
        }
    }
    parts.join(".")
}

fn tokens(text: &str, dialect: Dialect) -> Vec<Token<'_>> {
    let mut tokens = Vec::new();
    let mut rest = text.trim_start();
    while let Some(first) = rest.chars().next() {
        let length = comment_length(rest, dialect).unwrap_or_else(|| {
            let (token, length) = token(rest, first, dialect);
            tokens.push(token);
            length
        });
        rest = rest[length..].trim_start();
    }
    tokens
}

fn comment_length(text: &str, dialect: Dialect) -> Option<usize> {
    let is_line_comment = match dialect {
        Dialect::Postgres => text.starts_with("--"),
        Dialect::Mysql => text.starts_with('#') || text.starts_with("-- "),
    };
    if is_line_comment {
        return Some(text.find('\n').unwrap_or(text.len()));
    }
    if !text.starts_with("/*") {
        return None;
    }
    let mut depth = 1;
    let mut index = 2;
    while depth > 0 && index < text.len() {
        match text.as_bytes()[index..] {
            [b'*', b'/', ..] => depth -= 1,
            [b'/', b'*', ..] if dialect == Dialect::Postgres => depth += 1,
            _ => {
                index += 1;
                continue;
            }
        }
        index += 2;
    }
    Some(index)
}

/// Returns the token at the start of `text`, whose first character is `first`, and its length.
fn token(text: &str, first: char, dialect: Dialect) -> (Token<'_>, usize) {
    let is_in_word = |next: char| next.is_alphanumeric() || next == '_' || next == '$';
    match (first, dialect) {
        ('\'', Dialect::Postgres) => (Token::Literal, quoted_length(text, false)),
        ('\'' | '"', Dialect::Mysql) => (Token::Literal, quoted_length(text, true)),
        ('E' | 'e', Dialect::Postgres) if text[1..].starts_with('\'') => {
            (Token::Literal, 1 + quoted_length(&text[1..], true))
        }
        ('"', Dialect::Postgres) | ('`', Dialect::Mysql) => {
            let length = quoted_length(text, false);
            (Token::Quoted(text[..length].trim_matches(first)), length)
        }
        ('$', Dialect::Postgres) => (Token::Literal, dollar_quoted_length(text).unwrap_or(1)),
        _ if is_in_word(first) => {
            let length = text.find(|next| !is_in_word(next)).unwrap_or(text.len());
            let is_number = first.is_ascii_digit();
            (if is_number { Token::Literal } else { Token::Word(&text[..length]) }, length)
        }
        _ => (Token::Symbol(first), first.len_utf8()),
    }
}

/// Returns the length of the quoted text at the start of `text`, with its quotes.
fn quoted_length(text: &str, has_escapes: bool) -> usize {
    let bytes = text.as_bytes();
    let quote = bytes[0];
    let mut index = 1;
    while index < bytes.len() {
        match bytes[index..] {
            [b'\\', ..] if has_escapes => index += 2,
            [first, second, ..] if first == quote && second == quote => index += 2,
            [first, ..] if first == quote => return index + 1,
            _ => index += 1,
        }
    }
    text.len()
}

/// Returns the length of a string such as `$tag$text$tag$` at the start of `text`.
fn dollar_quoted_length(text: &str) -> Option<usize> {
    let tag_end = 1 + text[1..].find(|next: char| !next.is_alphanumeric() && next != '_')?;
    if !text[tag_end..].starts_with('$') {
        return None;
    }
    let (tag, rest) = text.split_at(tag_end + 1);
    Some(rest.find(tag).map_or(text.len(), |end| end + 2 * tag.len()))
}
