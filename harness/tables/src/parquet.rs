//! Parquet as JSON Lines, one line per row, so that paths and values work as in any other file.

use crate::clock::EPOCH;
use crate::decode::{CHUNK, Chunks, PARQUET};
use crate::diagnostic::Problem;
use crate::meaning::quote;
use crate::progress::Progress;
use jiff::SignedDuration;
use jiff::civil::DateTime;
use parquet::basic::{ConvertedType, LogicalType, Repetition, TimeUnit, Type as Physical};
use parquet::column::reader::{ColumnReaderImpl, get_typed_column_reader};
use parquet::data_type::Int96Type;
use parquet::errors::{ParquetError, Result};
use parquet::file::reader::{FileReader, SerializedFileReader};
use parquet::record::reader::{ReaderIter, TreeBuilder};
use parquet::record::{Field, Row};
use parquet::schema::types::{SchemaDescPtr, SchemaDescriptor, Type, TypePtr};
use std::fmt::Write;
use std::fs::File;
use std::io::{Read, Seek};
use std::panic::{AssertUnwindSafe, catch_unwind};

/// A row group may be in memory as a whole, so it may have so many bytes when it is unpacked.
const GROUP_MAX: i64 = 2 << 30;
/// About so many bytes are decoded ahead.
const BATCH_BYTES: i64 = 4 << 20;

/// The Julian day of 1970-01-01.
const JULIAN_EPOCH: i128 = 2_440_588;
const SECOND: i128 = 1_000_000_000;

pub fn is_parquet(mut file: &File) -> bool {
    let mut start = [0; PARQUET.len()];
    let is_read = file.read_exact(&mut start).is_ok();
    file.rewind().is_ok() && is_read && start == PARQUET
}

pub fn chunks(
    file: File,
    size: u64,
    progress: Progress,
    asked: Option<&[String]>,
) -> Result<Chunks, Problem> {
    let reader = guarded(|| SerializedFileReader::new(file))?;
    let schema = guarded(|| readable(reader.metadata().file_metadata().schema(), asked))?;
    let all = reader.metadata().file_metadata().num_rows().max(1) as u64;
    let mut rows = Rows::new(Box::new(reader), schema);
    Ok(Box::new(move |out| {
        let mut text = String::new();
        let mut count = 0;
        guarded(|| {
            while text.len() < CHUNK && rows.next(&mut text)? {
                count += 1;
            }
            Ok(())
        })?;
        progress.add(size.saturating_mul(count) / all);
        out.extend(text.as_bytes());
        Ok(count > 0)
    }))
}

/// Appends the rows of a file in memory, until `out` has more than `max` bytes.
#[cfg(feature = "gzip")]
pub fn append_rows(file: Vec<u8>, out: &mut String, max: usize) -> Result<(), Problem> {
    guarded(|| {
        let reader = SerializedFileReader::new(bytes::Bytes::from(file))?;
        let schema = readable(reader.metadata().file_metadata().schema(), None)?;
        let mut rows = Rows::new(Box::new(reader), schema);
        while out.len() <= max && rows.next(out)? {}
        Ok(())
    })
}

/// The columns that can be read. One that cannot is an error only if it is asked for; `None` asks for
/// all.
fn readable(root: &Type, asked: Option<&[String]>) -> Result<SchemaDescPtr> {
    let mut fields = Vec::new();
    for field in root.get_fields() {
        let is_asked = |name: &String| {
            name.strip_prefix(field.name())
                .is_some_and(|rest| rest.is_empty() || rest.starts_with('.'))
        };
        match check(field, root, false) {
            Ok(()) => fields.push(field.clone()),
            Err(why) if asked.is_none_or(|names| names.iter().any(is_asked)) => return Err(why),
            Err(_) => {}
        }
    }
    let root = Type::group_type_builder(root.name()).with_fields(fields).build()?;
    Ok(SchemaDescriptor::new(root.into()).into())
}

/// Rejects what JSON or the library cannot represent.
fn check(field: &Type, group: &Type, is_repeated: bool) -> Result<()> {
    let name = field.name();
    let about = field.get_basic_info();
    let is_repeated = is_repeated || about.repetition() == Repetition::REPEATED;
    if group.get_fields().iter().filter(|other| other.name() == name).count() > 1 {
        Err(unread(&format!("several columns are called `{name}`")))
    } else if about.converted_type() == ConvertedType::INTERVAL {
        Err(unread(&format!("the column `{name}` has the unsupported type INTERVAL")))
    } else if field.is_group() {
        field.get_fields().iter().try_for_each(|inner| check(inner, field, is_repeated))
    } else if is_repeated && field.get_physical_type() == Physical::INT96 {
        Err(unread("INT96 timestamps in lists and maps are not supported"))
    } else {
        Ok(())
    }
}

/// The library panics on some types and on some damaged files.
fn guarded<T>(read: impl FnOnce() -> Result<T>) -> Result<T, Problem> {
    let read = catch_unwind(AssertUnwindSafe(read));
    read.unwrap_or_else(|_| Err(unread("it is damaged, or has an unsupported type"))).map_err(
        |why| {
            let help = "if the file is complete, convert it: duckdb -csv -c \"from 'FILE'\"";
            Problem::new(format!("cannot read the Parquet file: {why}")).help(help)
        },
    )
}

fn unread(why: &str) -> ParquetError {
    ParquetError::General(why.to_string())
}

struct Rows {
    reader: Box<dyn FileReader>,
    schema: SchemaDescPtr,
    next_group: usize,
    group: Option<ReaderIter>,
    /// Spark's timestamps are read a second time, since rows have only their milliseconds.
    int96: Vec<(TypePtr, ColumnReaderImpl<Int96Type>)>,
}

impl Rows {
    fn new(reader: Box<dyn FileReader>, schema: SchemaDescPtr) -> Rows {
        Rows { reader, schema, next_group: 0, group: None, int96: Vec::new() }
    }

    /// Appends the next row, if there is one.
    fn next(&mut self, out: &mut String) -> Result<bool> {
        loop {
            if let Some(row) = self.group.as_mut().and_then(Iterator::next) {
                self.object(&row?, Some(&self.schema.root_schema_ptr()), out)?;
                out.push('\n');
                return Ok(true);
            }
            if self.next_group == self.reader.num_row_groups() {
                return Ok(false);
            }
            let group = self.reader.get_row_group(self.next_group)?;
            self.next_group += 1;
            self.group = None;
            self.int96 = Vec::new();
            let bytes = group.metadata().total_byte_size().max(1);
            if bytes > GROUP_MAX {
                return Err(unread("a row group has more than 2 GiB"));
            }
            let batch =
                (BATCH_BYTES.saturating_mul(group.metadata().num_rows()) / bytes).clamp(1, 1_024);
            for (nth, column) in group.metadata().schema_descr().columns().iter().enumerate() {
                if column.physical_type() != Physical::INT96 {
                    continue;
                }
                let reader = get_typed_column_reader(group.get_column_reader(nth)?);
                self.int96.push((column.self_type_ptr(), reader));
            }
            let builder = TreeBuilder::new().with_batch_size(batch as usize);
            self.group = Some(builder.as_iter(self.schema.clone(), &*group)?);
        }
    }

    /// Types are followed through structs, but not into lists and maps.
    fn object(&mut self, row: &Row, kind: Option<&Type>, out: &mut String) -> Result<()> {
        out.push('{');
        for (nth, (name, field)) in row.get_column_iter().enumerate() {
            out.extend((nth > 0).then_some(','));
            quote(name, out);
            out.push(':');
            let kind = kind.and_then(|kind| kind.get_fields().get(nth));
            self.value(field, kind.map(|kind| &**kind), out)?;
        }
        out.push('}');
        Ok(())
    }

    fn value(&mut self, field: &Field, kind: Option<&Type>, out: &mut String) -> Result<()> {
        let logical = kind.and_then(|kind| kind.get_basic_info().logical_type_ref());
        match field {
            Field::Group(row) => self.object(row, kind, out)?,
            Field::ListInternal(list) => {
                out.push('[');
                for (nth, element) in list.elements().iter().enumerate() {
                    out.extend((nth > 0).then_some(','));
                    self.value(element, None, out)?;
                }
                out.push(']');
            }
            Field::MapInternal(map) => {
                out.push('{');
                for (nth, (key, value)) in map.entries().iter().enumerate() {
                    out.extend((nth > 0).then_some(','));
                    let mut name = String::new();
                    self.value(key, None, &mut name)?;
                    if name.starts_with('"') {
                        *out += &name
                    } else {
                        quote(&name, out)
                    }
                    out.push(':');
                    self.value(value, None, out)?;
                }
                out.push('}');
            }
            Field::Str(text) => quote(text, out),
            Field::Bytes(bytes) if logical == Some(&LogicalType::Uuid) => {
                let hex = hex(bytes.data());
                let parts = [0..8, 8..12, 12..16, 16..20, 20..32].map(|part| &hex[part]);
                quote(&parts.join("-"), out);
            }
            // Text is often stored without its annotation. Text that looks like hex is encoded too.
            Field::Bytes(bytes) => match bytes.as_utf8() {
                Ok(text) if text == text.trim() && !text.starts_with("\\x") => quote(text, out),
                _ => quote(&format!("\\x{}", hex(bytes.data())), out),
            },
            Field::TimestampMillis(ms) => {
                let exact = kind.map_or(Ok(None), |kind| self.int96(kind))?;
                instant(exact.unwrap_or(i128::from(*ms) * 1_000_000), out);
            }
            Field::TimestampMicros(us) => instant(i128::from(*us) * 1_000, out),
            Field::Long(ns) if is_in_nanoseconds(logical) => instant(i128::from(*ns), out),
            Field::Long(ns) if matches!(logical, Some(LogicalType::Time(_))) => {
                time(i128::from(*ns), out)
            }
            Field::Date(days) => match after_1970(i64::from(*days) * 86_400) {
                Some(day) => quote(&day.date().to_string(), out),
                None => *out += &days.to_string(),
            },
            Field::TimeMillis(ms) => time(i128::from(*ms) * 1_000_000, out),
            Field::TimeMicros(us) => time(i128::from(*us) * 1_000, out),
            Field::Float(_) | Field::Double(_) | Field::Float16(_) | Field::Decimal(_) => {
                let text = field.to_string();
                match super::meaning::number(&text) {
                    Some(number) => *out += &number,
                    // NaN and the infinities.
                    None => quote(&text, out),
                }
            }
            // Null, booleans and integers.
            _ => write!(out, "{field}").expect("it is written to memory"),
        }
        Ok(())
    }

    /// The next value of an INT96 column that is not null, in ns since 1970.
    fn int96(&mut self, kind: &Type) -> Result<Option<i128>> {
        let column = self.int96.iter_mut().find(|(known, _)| std::ptr::eq(&**known, kind));
        let Some((_, reader)) = column else { return Ok(None) };
        let mut values = Vec::new();
        while values.is_empty() {
            if reader.read_records(1, Some(&mut Vec::new()), None, &mut values)?.0 == 0 {
                return Err(unread("a column ends early"));
            }
        }
        let [low, high, day] = [0, 1, 2].map(|nth| i128::from(values[0].data()[nth]));
        Ok(Some((day - JULIAN_EPOCH) * 86_400 * SECOND + (high << 32 | low)))
    }
}

fn is_in_nanoseconds(logical: Option<&LogicalType>) -> bool {
    matches!(logical, Some(LogicalType::Timestamp(time)) if time.unit == TimeUnit::NANOS)
}

/// Appends an instant as SQL writes it, or as a number if it is beyond the calendar.
fn instant(ns: i128, out: &mut String) {
    let seconds = i64::try_from(ns.div_euclid(SECOND)).ok();
    match seconds.and_then(after_1970) {
        Some(instant) => quote(&format!("{}{}", instant.strftime("%F %T"), fraction(ns)), out),
        None => *out += &ns.to_string(),
    }
}

fn after_1970(seconds: i64) -> Option<DateTime> {
    EPOCH.checked_add(SignedDuration::from_secs(seconds)).ok()
}

/// Appends a time of day.
fn time(ns: i128, out: &mut String) {
    let s = ns.div_euclid(SECOND);
    quote(&format!("{:02}:{:02}:{:02}{}", s / 3_600, s / 60 % 60, s % 60, fraction(ns)), out);
}

/// The decimals of the second, if there are any.
fn fraction(ns: i128) -> String {
    format!(".{:09}", ns.rem_euclid(SECOND)).trim_end_matches('0').trim_end_matches('.').to_string()
}

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect()
}
