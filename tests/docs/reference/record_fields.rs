//! Generates `docs/reference/record-fields.md` from the types of records and their doc comments.
//!
//! It reads their source, so that the program needs no derive for the manual's sake. A test of
//! `aftermath-record` checks that the page names exactly the fields that are serialized.

use super::{code_list, item, page, sentence};
use crate::support::text_of;
use std::collections::BTreeMap;

const FOLDER: &str = "reports/record/src/format";

/// The modules that define the parts of a record.
const MODULES: [&str; 17] = [
    "application",
    "checker",
    "conditions",
    "counts",
    "coverage",
    "evidence",
    "grounds",
    "history",
    "monthly",
    "overhead",
    "program_steps",
    "record",
    "recovery",
    "source_lag",
    "step",
    "system",
    "time",
];

const INTRODUCTION: &str = "\
# Record fields

This page lists every field of `records.jsonl` and `cases.jsonl`. [Records](../records.md) explains \
the files, and how to read them in a script.

In a name, `[]` stands for each element of a list, and `*` for each key of a map. An *optional* \
field is absent when it does not apply, and most are also absent when they would be empty, 0 or \
false.

";

/// A struct or an enum.
#[derive(Default)]
struct Type {
    is_enum: bool,
    description: String,
    members: Vec<Member>,
}

/// A field, or a variant under its serialized name.
struct Member {
    name: String,
    /// The Rust type; empty for a variant without a value.
    rust_type: String,
    description: String,
    attributes: String,
}

type Types = BTreeMap<String, Type>;

fn kebab_case(name: &str) -> String {
    let mut words = String::new();
    for letter in name.chars() {
        if letter.is_uppercase() && !words.is_empty() {
            words.push('-');
        }
        words.push(letter.to_ascii_lowercase());
    }
    words
}

/// The public structs and enums of a file that rustfmt has formatted, each with the first paragraph
/// of its doc comment.
fn parse(source: &str, types: &mut Types) {
    let mut open: Option<(String, Type)> = None;
    let mut comment: Vec<&str> = Vec::new();
    let mut attributes = String::new();
    for line in source.lines() {
        let code = line.trim();
        if let Some(text) = code.strip_prefix("///") {
            comment.push(text.trim());
            continue;
        }
        if code.starts_with("#[") {
            attributes += code;
            continue;
        }
        let description = comment.split(|text| text.is_empty()).next().unwrap_or(&[]).join(" ");
        let attributes = std::mem::take(&mut attributes);
        comment.clear();
        if line == "}" {
            types.extend(open.take());
        } else if let Some((_, parent)) = &mut open {
            let code = code.trim_start_matches("pub ").trim_end_matches([',', ')']);
            let (name, rust_type) = code.split_once([':', '(']).unwrap_or((code, ""));
            let name = if parent.is_enum { kebab_case(name) } else { name.to_owned() };
            let rust_type = rust_type.trim().to_owned();
            parent.members.push(Member { name, rust_type, description, attributes });
        } else if let ["pub", keyword @ ("struct" | "enum"), name, "{"] =
            line.split(' ').collect::<Vec<_>>()[..]
        {
            let is_enum = keyword == "enum";
            open = Some((name.to_owned(), Type { is_enum, description, ..Type::default() }));
        }
    }
}

/// The type inside all options, boxes and collections, and what those add to the name of a field.
fn innermost(rust_type: &str) -> (&str, String) {
    let Some((outer, inner)) = rust_type.split_once('<') else {
        return (rust_type, String::new());
    };
    let inner = inner.strip_suffix('>').expect("the brackets match");
    let (inner, suffix) = innermost(inner.trim_start_matches("String, "));
    match outer {
        "Option" | "Box" => (inner, suffix),
        "Vec" | "BTreeSet" => (inner, format!("[]{suffix}")),
        "BTreeMap" => (inner, format!(".*{suffix}")),
        other => panic!("the page has no words for `{other}`"),
    }
}

/// Whether a type is stored as an object that gets a heading wherever it occurs.
fn is_object(name: &str, types: &Types) -> bool {
    let has_fields = |found: &Type| found.members.iter().any(|member| !member.rust_type.is_empty());
    !["Time", "Guarantee"].contains(&name) && types.get(name).is_some_and(has_fields)
}

/// The type of a field in words.
fn words(field: &str, rust_type: &str, types: &Types) -> String {
    match rust_type {
        "bool" => "true or false".to_owned(),
        "String" => "text".to_owned(),
        "u16" | "u32" | "u64" if field.ends_with("_ns") => "nanoseconds".to_owned(),
        "u16" | "u32" | "u64" if field.ends_with("_ppm") => "parts per million".to_owned(),
        "u16" | "u32" | "u64" => "an integer".to_owned(),
        "Time" | "Guarantee" => format!("a [{rust_type}](#{})", rust_type.to_lowercase()),
        _ if is_object(rust_type, types) => "an object".to_owned(),
        _ => {
            let found = types.get(rust_type);
            let found = found.unwrap_or_else(|| panic!("`{rust_type}` is in none of MODULES"));
            if found.members.iter().all(|variant| !variant.description.is_empty()) {
                "one of the words below".to_owned()
            } else {
                format!("one of {}", code_list(found.members.iter().map(|variant| &variant.name)))
            }
        }
    }
}

/// The entry of a field in the object at `prefix`.
fn entry(prefix: &str, field: &Member, is_variant: bool, types: &Types) -> String {
    let (rust_type, suffix) = innermost(&field.rust_type);
    let name = format!("{}{suffix}", field.name);
    assert!(!field.description.is_empty(), "`{prefix}{name}` has no doc comment");
    assert!(!field.description.contains("[`"), "`{prefix}{name}` links to a Rust item");

    let mut takes = words(&field.name, rust_type, types);
    let mut description = field.description.clone();
    if is_variant || field.attributes.contains("skip_serializing_if") {
        takes += ", optional";
        description = description.replace(". `None`", ". Absent").replace("`None`", "absent");
    } else if field.rust_type.starts_with("Option<") {
        takes += ", or `null`";
        description = description.replace("`None`", "`null`");
    }
    if is_object(rust_type, types) {
        let anchor = format!("{prefix}{name}").replace(['.', '[', ']', '*'], "");
        return format!("- [**`{name}`**](#{anchor}): {takes}\\\n  {}\n", sentence(&description));
    }
    let mut text = item(&name, &takes, &description);
    if takes.starts_with("one of the words") {
        for variant in &types[rust_type].members {
            text += &format!("  - `{}`: {}\n", variant.name, sentence(&variant.description));
        }
    }
    text
}

/// The fields of a type, with those of its flattened fields in their place.
fn fields<'t>(name: &str, types: &'t Types) -> Vec<&'t Member> {
    let mut found = Vec::new();
    for member in &types[name].members {
        if member.attributes.contains("flatten") {
            found.extend(fields(&member.rust_type, types));
        } else {
            found.push(member);
        }
    }
    found
}

/// The fields of the object at `prefix`, and then a subsection for each object inside it.
fn object(prefix: &str, name: &str, types: &Types) -> String {
    let mut text = format!("{}\n\n", sentence(&types[name].description));
    let mut inner_objects = String::new();
    for field in fields(name, types) {
        text += &entry(prefix, field, types[name].is_enum, types);
        let (rust_type, suffix) = innermost(&field.rust_type);
        if is_object(rust_type, types) {
            let path = format!("{prefix}{}{suffix}", field.name);
            inner_objects += &format!("### `{path}`\n\n");
            inner_objects += &object(&format!("{path}."), rust_type, types);
        }
    }
    format!("{text}\n{inner_objects}")
}

#[test]
fn the_page_has_every_field_with_its_doc_comment() {
    let mut types = Types::new();
    for module in MODULES {
        parse(&text_of(&format!("{FOLDER}/{module}.rs")), &mut types);
    }
    let mut text = INTRODUCTION.to_owned();
    text += &format!("## Time\n\n{}\n\n", sentence(&types["Time"].description));
    text += &format!("## Guarantee\n\n{}", object("", "Guarantee", &types));
    text += &format!("## Fields of a run\n\n{}", object("", "Record", &types));
    text += &format!("## Fields of a case\n\n{}", object("", "CaseResult", &types));
    page("record-fields", &format!("the doc comments in {FOLDER}"), &text);
}
