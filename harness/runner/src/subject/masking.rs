//! Masks the secrets of a cluster in what its runs have said: errors, logs and rows can quote them.

use aftermath_record::record::Record;
use aftermath_scenario::Secrets;
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

/// Masks the parts of a record that quote the system. Its name and its folder must stay as they are.
pub fn mask_record(secrets: &Secrets, record: &mut Record) {
    mask_texts(secrets, &mut record.reasons);
    mask_texts(secrets, &mut record.witnesses);
    mask_texts(secrets, &mut record.schedule);
    for fault in &mut record.faults {
        mask_texts(secrets, &mut fault.met);
        mask_texts(secrets, &mut fault.point);
    }
    for fault in &mut record.unreached {
        mask_texts(secrets, &mut fault.point);
    }
    if let Some(history) = &mut record.history {
        mask_texts(secrets, &mut history.notes);
        mask_texts(secrets, &mut history.events);
        mask_texts(secrets, &mut history.clients);
        for anomaly in &mut history.anomalies {
            mask_texts(secrets, &mut anomaly.text);
            mask_texts(secrets, &mut anomaly.values);
            mask_texts(secrets, &mut anomaly.witness);
        }
        mask_texts(secrets, &mut history.steps);
        if let Some(application) = &mut history.application {
            mask_texts(secrets, &mut application.held);
            mask_texts(secrets, &mut application.given_up);
            mask_texts(secrets, &mut application.causes);
            mask_texts(secrets, &mut application.remedies);
            mask_texts(secrets, &mut application.unwatched);
            for output in &mut application.outputs {
                mask_texts(secrets, &mut output.definition);
                mask_texts(secrets, &mut output.wrong_columns);
            }
        }
    }
}

/// Masks a file. One without a secret keeps its bytes, even if they are no text.
pub fn mask_file(secrets: &Secrets, bytes: &[u8]) -> Vec<u8> {
    let text = String::from_utf8_lossy(bytes);
    let masked = secrets.mask(&text);
    if masked == text { bytes.to_vec() } else { masked.into_bytes() }
}

/// Masks a line of source code. It may have secrets that the scenario lacks, as in `api_key="…"`.
pub fn mask_code(secrets: &Secrets, code: &str) -> String {
    const QUOTES: [char; 3] = ['"', '\'', '`'];
    let mut masked = String::new();
    let mut name = "";
    for (index, piece) in code.split_inclusive(QUOTES).enumerate() {
        let text = piece.trim_end_matches(QUOTES);
        let is_secret = index % 2 == 1 && Secrets::is_secret(name, text);
        masked += if is_secret { "***" } else { text };
        masked += &piece[text.len()..];
        let mut words = text.split(|it: char| !it.is_alphanumeric() && !"_-".contains(it));
        name = words.rfind(|word| !word.is_empty()).unwrap_or(name);
    }
    secrets.mask(&masked)
}

/// Masks each string in a value.
fn mask_texts<T: Serialize + DeserializeOwned>(secrets: &Secrets, value: &mut T) {
    let mut json = serde_json::to_value(&*value).expect("a record is plain data");
    mask_json(secrets, &mut json);
    // This fails only if a secret is the name of one of the format's own variants.
    if let Ok(masked) = serde_json::from_value(json) {
        *value = masked;
    }
}

fn mask_json(secrets: &Secrets, json: &mut Value) {
    match json {
        Value::String(text) => *text = secrets.mask(text),
        Value::Array(items) => items.iter_mut().for_each(|item| mask_json(secrets, item)),
        Value::Object(fields) => fields.values_mut().for_each(|field| mask_json(secrets, field)),
        Value::Null | Value::Bool(_) | Value::Number(_) => {}
    }
}

#[test]
fn a_secret_in_a_line_of_code_is_masked_by_its_name() {
    let code = r#"post("/pay", api_key="sk_live_4eC39", json={'password': 'tulips-77'})"#;
    let masked = r#"post("/pay", api_key="***", json={'password': '***'})"#;
    assert_eq!(mask_code(&Secrets::default(), code), masked);
}
