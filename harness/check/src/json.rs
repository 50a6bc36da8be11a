//! Parses fields of a JSON object straight into values, within limits. A `serde_json::Value` in
//! between could take a hundred times the size of its text.

use crate::memory::{self, Allowance, Exhausted, SLOT_BYTES};
use crate::value::Value;
use serde::de::{self, DeserializeSeed, IgnoredAny, MapAccess, SeqAccess, Visitor};
use serde_json::Number;
use std::fmt;

/// Why a line gives no fields.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum JsonError {
    /// It is not JSON. The text has the cause and the column.
    Syntax(String),
    /// It is JSON, but no object.
    NoObject,
    /// A field has too many levels of arrays and objects.
    TooDeep,
    /// The fields need too much memory.
    TooLarge,
}

/// The fields with these names, converted as by [`Value::from_json`]. Other fields are skipped.
/// Each may be nested `levels` deep, and together they may take `memory_bytes`.
pub fn json_fields<const N: usize>(
    line: &[u8],
    names: [&str; N],
    levels: usize,
    memory_bytes: u64,
) -> Result<[Option<Value>; N], JsonError> {
    let syntax = |error: serde_json::Error| {
        JsonError::Syntax(error.to_string().replace(" at line 1 column ", " at column "))
    };
    if !line.trim_ascii_start().starts_with(b"{") {
        let parsed = serde_json::from_slice::<IgnoredAny>(line);
        return Err(parsed.map_or_else(syntax, |_| JsonError::NoObject));
    }
    let mut limits = Limits { allowance: Allowance::new(memory_bytes), exceeded: None };
    let mut parser = serde_json::Deserializer::from_slice(line);
    let visitor = Fields { names, levels, limits: &mut limits };
    de::Deserializer::deserialize_map(&mut parser, visitor)
        .and_then(|fields| parser.end().map(|()| fields))
        .map_err(|error| limits.exceeded.unwrap_or_else(|| syntax(error)))
}

struct Limits {
    allowance: Allowance,
    /// An error of serde carries only a text.
    exceeded: Option<JsonError>,
}

impl Limits {
    fn exceed<E: de::Error>(&mut self, limit: JsonError) -> E {
        self.exceeded = Some(limit);
        E::custom("a limit is exceeded")
    }

    fn take<E: de::Error>(&mut self, bytes: usize) -> Result<(), E> {
        self.allowance.take(bytes).map_err(|Exhausted { .. }| self.exceed(JsonError::TooLarge))
    }
}

struct Fields<'a, const N: usize> {
    names: [&'a str; N],
    levels: usize,
    limits: &'a mut Limits,
}

impl<'de, const N: usize> Visitor<'de> for Fields<'_, N> {
    type Value = [Option<Value>; N];

    fn expecting(&self, out: &mut fmt::Formatter) -> fmt::Result {
        out.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Self::Value, A::Error> {
        let mut fields = [const { None }; N];
        while let Some(name) = map.next_key::<String>()? {
            if let Some(at) = self.names.iter().position(|wanted| *wanted == name) {
                let seed = Nested { levels: self.levels, limits: self.limits };
                fields[at] = Some(map.next_value_seed(seed)?);
            } else {
                map.next_value::<IgnoredAny>()?;
            }
        }
        Ok(fields)
    }
}

/// A value that may have this many levels.
struct Nested<'a> {
    levels: usize,
    limits: &'a mut Limits,
}

impl Nested<'_> {
    fn scalar<E: de::Error>(self, value: Value) -> Result<Value, E> {
        self.limits.take(value.memory_bytes()).map(|()| value)
    }

    /// Enters an array or an object.
    fn descend<E: de::Error>(&mut self) -> Result<(), E> {
        let levels = self.levels.checked_sub(1);
        self.levels = levels.ok_or_else(|| self.limits.exceed::<E>(JsonError::TooDeep))?;
        self.limits.take(2 * SLOT_BYTES)
    }

    fn item(&mut self) -> Nested<'_> {
        Nested { levels: self.levels, limits: self.limits }
    }
}

impl<'de> DeserializeSeed<'de> for Nested<'_> {
    type Value = Value;

    fn deserialize<D: de::Deserializer<'de>>(self, parser: D) -> Result<Value, D::Error> {
        parser.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for Nested<'_> {
    type Value = Value;

    fn expecting(&self, out: &mut fmt::Formatter) -> fmt::Result {
        out.write_str("a value")
    }

    fn visit_unit<E: de::Error>(self) -> Result<Value, E> {
        self.scalar(Value::Null)
    }

    fn visit_bool<E: de::Error>(self, truth: bool) -> Result<Value, E> {
        self.scalar(truth.into())
    }

    fn visit_i64<E: de::Error>(self, integer: i64) -> Result<Value, E> {
        self.scalar(integer.into())
    }

    fn visit_u64<E: de::Error>(self, integer: u64) -> Result<Value, E> {
        self.scalar(integer.into())
    }

    fn visit_f64<E: de::Error>(self, float: f64) -> Result<Value, E> {
        let number = Number::from_f64(float).ok_or_else(|| E::custom("number out of range"))?;
        self.scalar(Value::from_number(&number))
    }

    fn visit_str<E: de::Error>(self, text: &str) -> Result<Value, E> {
        self.scalar(text.into())
    }

    fn visit_seq<A: SeqAccess<'de>>(mut self, mut array: A) -> Result<Value, A::Error> {
        self.descend::<A::Error>()?;
        let mut items = Vec::new();
        while let Some(item) = array.next_element_seed(self.item())? {
            memory::push(&mut items, item);
        }
        Ok(memory::list(items))
    }

    fn visit_map<A: MapAccess<'de>>(mut self, mut object: A) -> Result<Value, A::Error> {
        fn key(pair: &Value) -> Option<&Value> {
            pair.as_list()?.first()
        }
        self.descend::<A::Error>()?;
        let mut pairs = Vec::new();
        while let Some(name) = object.next_key_seed(self.item())? {
            self.limits.take::<A::Error>(2 * SLOT_BYTES)?;
            let value = object.next_value_seed(self.item())?;
            memory::push(&mut pairs, Value::List(vec![name, value]));
        }
        // Of equal keys, the last counts.
        pairs.reverse();
        pairs.sort_by(|a, b| key(a).cmp(&key(b)));
        pairs.dedup_by(|a, b| key(a) == key(b));
        Ok(memory::list(pairs))
    }
}
