//! Reads YAML into a tree that knows its places in the text.
//!
//! An alias shares the node of its anchor. Walking the tree still visits that node once for each
//! alias, so a file is refused if it would expand to far more than its own size.

use super::entries::{Entry, Form, Mistake};
use saphyr_parser::{Event, Parser, ScalarStyle};
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;
use std::rc::Rc;

/// The tree is walked recursively, so its depth is limited.
const DEPTH_MAX: usize = 500;

/// The memory that an entry needs beside its key and value, roughly, in bytes.
const ENTRY_BYTES: usize = 50;

/// The entries of a text may take this many times its size, plus `EXPANSION_FREE` bytes.
const EXPANSION_MAX: usize = 50;
const EXPANSION_FREE: usize = 1 << 20;

pub struct Node {
    pub span: Range<usize>,
    value: Value,
    size: Size,
}

enum Value {
    Null,
    Text(String),
    List(Vec<Rc<Node>>),
    Map(Vec<Field>),
}

#[derive(Clone)]
pub struct Field {
    pub key: String,
    pub node: Rc<Node>,
    form: Form,
}

/// The size of a node once its aliases are expanded.
#[derive(Clone, Copy)]
struct Size {
    nodes: usize,
    bytes: usize,
    depth: usize,
}

/// A map, and the key under which it stands. The items of a list have the key of the list.
#[derive(Clone, Copy)]
pub struct NamedMap<'n> {
    pub key: &'n str,
    pub node: &'n Node,
}

impl Node {
    fn new(span: Range<usize>, value: Value) -> Node {
        let mut size = Size { nodes: 1, bytes: ENTRY_BYTES, depth: 1 };
        match &value {
            Value::Null => {}
            Value::Text(text) => size.bytes += text.len(),
            Value::List(items) => items.iter().for_each(|item| size.add("[0]", item.size)),
            Value::Map(fields) => {
                fields.iter().for_each(|field| size.add(&field.key, field.node.size));
            }
        }
        Node { span, value, size }
    }

    pub fn text(&self) -> Option<&str> {
        match &self.value {
            Value::Text(text) => Some(text),
            _ => None,
        }
    }

    pub fn items(&self) -> &[Rc<Node>] {
        match &self.value {
            Value::List(items) => items,
            _ => &[],
        }
    }

    pub fn fields(&self) -> &[Field] {
        match &self.value {
            Value::Map(fields) => fields,
            _ => &[],
        }
    }

    pub fn get(&self, key: &str) -> Option<&Node> {
        self.fields().iter().rfind(|field| field.key == key).map(|field| &*field.node)
    }

    /// The node at a path of keys with dots between them.
    pub fn at(&self, path: &str) -> Option<&Node> {
        path.split('.').try_fold(self, |node, key| node.get(key))
    }

    pub fn text_at(&self, path: &str) -> Option<&str> {
        self.at(path)?.text()
    }

    /// This node and all maps below it, in the order of the file. Compose's extensions `x-…` only
    /// hold anchors, and are left out.
    pub fn maps(&self) -> Vec<NamedMap<'_>> {
        let mut maps = Vec::new();
        let mut open = vec![NamedMap { key: "", node: self }];
        while let Some(named @ NamedMap { key, node }) = open.pop() {
            if !node.fields().is_empty() {
                maps.push(named);
            }
            let fields = node.fields().iter().filter(|field| !field.key.starts_with("x-"));
            open.extend(fields.rev().map(|field| NamedMap { key: &field.key, node: &field.node }));
            open.extend(node.items().iter().rev().map(|item| NamedMap { key, node: item }));
        }
        maps
    }

    /// The values below this node. The items of a list have keys such as `profiles[0]`.
    pub fn entries(&self) -> Vec<Entry> {
        let mut entries = Vec::new();
        self.flatten("", Form::Plain, &mut entries);
        entries
    }

    fn flatten(&self, key: &str, form: Form, entries: &mut Vec<Entry>) {
        let span = Some(self.span.clone());
        match &self.value {
            Value::Null if key.is_empty() => {}
            Value::Null => entries.push(Entry::without_value(key, span)),
            Value::Text(text) => entries.push(Entry { form, ..Entry::new(key, text, span) }),
            Value::List(items) => {
                for (index, item) in items.iter().enumerate() {
                    item.flatten(&format!("{key}[{index}]"), form, entries);
                }
            }
            Value::Map(fields) => {
                let dot = if key.is_empty() { "" } else { "." };
                for field in fields {
                    let form = if field.form == Form::Plain { form } else { field.form };
                    field.node.flatten(&format!("{key}{dot}{}", field.key), form, entries);
                }
            }
        }
    }
}

impl Size {
    /// Adds a child, whose key becomes part of each key below it.
    fn add(&mut self, key: &str, child: Size) {
        let key_bytes = child.nodes.saturating_mul(key.len() + 1);
        self.nodes = self.nodes.saturating_add(child.nodes);
        self.bytes = self.bytes.saturating_add(child.bytes).saturating_add(key_bytes);
        self.depth = self.depth.max(child.depth + 1);
    }
}

/// A map or a list that has not ended yet.
struct Open {
    start: usize,
    anchor: usize,
    is_map: bool,
    /// In a map, keys and values alternate.
    children: Vec<Rc<Node>>,
}

impl Open {
    fn close(self, end: usize) -> Node {
        let value = if self.is_map { map(&self.children) } else { Value::List(self.children) };
        Node::new(self.start..end, value)
    }
}

/// The keys of a map itself override those that it merges, and an earlier merge a later one.
fn map(children: &[Rc<Node>]) -> Value {
    let mut fields = Vec::new();
    let mut keys = BTreeSet::new();
    let mut merged = Vec::new();
    for pair in children.as_chunks::<2>().0 {
        let node = &pair[1];
        match &pair[0].value {
            Value::Text(key) if key == "<<" => {
                merged.extend(node.fields());
                merged.extend(node.items().iter().flat_map(|item| item.fields()));
            }
            Value::Text(key) => {
                let form = if keys.insert(key) { Form::Plain } else { Form::Repeated };
                fields.push(Field { key: key.clone(), node: node.clone(), form });
            }
            // A template's `{{ name }}` is valid YAML: a map whose key is a map.
            Value::Map(_) => return Value::Text("{{ }}".to_string()),
            Value::Null | Value::List(_) => {}
        }
    }
    for field in merged {
        if keys.insert(&field.key) {
            fields.push(Field { form: Form::Merged, ..field.clone() });
        }
    }
    Value::Map(fields)
}

fn scalar(text: &str, style: ScalarStyle) -> Value {
    if style == ScalarStyle::Plain && matches!(text, "" | "~" | "null") {
        return Value::Null;
    }
    Value::Text(text.to_string())
}

/// The documents of a text, without the empty ones.
pub fn documents(text: &str) -> Result<Vec<Rc<Node>>, Mistake> {
    // The parser counts characters.
    let offsets: Vec<usize> = text.char_indices().map(|(offset, _)| offset).collect();
    let byte = |index: usize| offsets.get(index).copied().unwrap_or(text.len());
    let bytes_max = EXPANSION_FREE + EXPANSION_MAX * text.len();
    let mut aliased_bytes = 0_usize;
    let mut document_bytes = 0_usize;
    let mut open = Vec::<Open>::new();
    let mut anchors = BTreeMap::<usize, Rc<Node>>::new();
    let mut documents = Vec::new();
    for event in Parser::new_from_str(text) {
        let (event, span) =
            event.map_err(|error| not_yaml(text, byte(error.marker().index()), error.info()))?;
        let start = byte(span.start.index());
        let end = byte(span.end.index());
        let (node, anchor) = match event {
            Event::Scalar(text, style, anchor, _) => {
                (Rc::new(Node::new(start..end, scalar(&text, style))), anchor)
            }
            Event::Alias(anchor) => {
                // An anchor is missing only while its own node is still open.
                let node = anchors.get(&anchor).ok_or_else(|| too_large(start))?;
                aliased_bytes = aliased_bytes.saturating_add(node.size.bytes);
                (node.clone(), anchor)
            }
            Event::MappingStart(anchor, _) | Event::SequenceStart(anchor, _) => {
                let is_map = matches!(event, Event::MappingStart(..));
                open.push(Open { start, anchor, is_map, children: Vec::new() });
                continue;
            }
            Event::MappingEnd | Event::SequenceEnd => {
                let Some(ended) = open.pop() else { continue };
                let anchor = ended.anchor;
                (Rc::new(ended.close(end)), anchor)
            }
            _ => continue,
        };
        if open.is_empty() {
            document_bytes = document_bytes.saturating_add(node.size.bytes);
        }
        if aliased_bytes.max(document_bytes) > bytes_max || node.size.depth > DEPTH_MAX {
            return Err(too_large(start));
        }
        anchors.insert(anchor, node.clone());
        match (open.last_mut(), &node.value) {
            (Some(parent), _) => parent.children.push(node),
            (None, Value::Null) => {}
            (None, Value::Text(_)) => {
                let message = "this is no key with a value".to_string();
                let help = "write `key: value`, with a space after the colon";
                return Err(Mistake { at: node.span.start, message, help });
            }
            (None, _) => documents.push(node),
        }
    }
    Ok(documents)
}

fn not_yaml(text: &str, at: usize, problem: &str) -> Mistake {
    let help = if text.contains("{{") {
        "if this is a template, pass its values or the output of `helm template`"
    } else {
        "write `key: value`, indent with spaces, and quote odd values"
    };
    Mistake { at, message: format!("not YAML: {problem}"), help }
}

fn too_large(at: usize) -> Mistake {
    let message = "aliases or nesting make this YAML too large to read".to_string();
    Mistake { at, message, help: "pass only the part that configures the engine" }
}
