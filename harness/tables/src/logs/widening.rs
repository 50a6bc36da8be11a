//! The type widening of Delta Lake. A column gets a wider type, old files keep the narrow one, and
//! readers must convert their values. Rows are read as text here, so only a change that keeps the text
//! of every value can be accepted.

use serde_json::Value;

/// A change of a column's type that would need a conversion.
pub struct Conversion<'s> {
    pub column: &'s str,
    pub from: &'s str,
    pub to: &'s str,
}

/// The first conversion that a table's schema needs in the `asked` columns; `None` asks for all.
pub fn needed_conversion<'s>(
    schema: &'s Value,
    asked: Option<&[String]>,
) -> Option<Conversion<'s>> {
    for field in schema["fields"].as_array()? {
        let column = field["name"].as_str().unwrap_or_default();
        if asked.is_some_and(|paths| !paths.iter().any(|path| starts_at(path, column))) {
            continue;
        }
        for change in changes(field) {
            let from = change["fromType"].as_str().unwrap_or_default();
            let to = change["toType"].as_str().unwrap_or_default();
            if !keeps_text(from, to) {
                return Some(Conversion { column, from, to });
            }
        }
    }
    None
}

/// Whether a dotted path is a column, or leads into it.
fn starts_at(path: &str, column: &str) -> bool {
    path.strip_prefix(column).is_some_and(|rest| rest.is_empty() || rest.starts_with('.'))
}

/// The type changes of a field, with those of the fields in its structs, lists and maps.
fn changes(schema: &Value) -> Vec<&Value> {
    let own = schema["metadata"]["delta.typeChanges"].as_array().into_iter().flatten();
    let fields = schema["fields"].as_array().into_iter().flatten();
    let types = ["type", "elementType", "keyType", "valueType"].map(|key| schema.get(key));
    own.chain(fields.chain(types.into_iter().flatten()).flat_map(changes)).collect()
}

/// Integers and decimals keep their value. A float gains digits as a double, and a date gains a time.
fn keeps_text(from: &str, to: &str) -> bool {
    let is_exact = |name: &str| {
        matches!(name, "byte" | "short" | "integer" | "long") || name.starts_with("decimal")
    };
    let fits_a_double = matches!(from, "byte" | "short" | "integer");
    is_exact(from) && is_exact(to) || fits_a_double && to == "double"
}
