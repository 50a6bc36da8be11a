//! `aftermath compare`: the judge for outputs of a system that ran elsewhere.

use super::args::{CompareArgs, Format};
use super::exit::Exit;
use super::folder::Folder;
use super::output::{Output, UsageError, colour, wrong};
use crate::judge::observed::{
    Columns, FILE_MAX, Listed, check_spelling, differing, judge, need, outputs,
};
use crate::scenario::claims::Claims;
use crate::scenario::diagnostic::{Diagnostic, list, whole};
use crate::scenario::table::files::{self, Part, STDIN};
use crate::scenario::table::{Layout, Table, must_have};
use aftermath_reports::comparison::{Difference, ONLY_IDS};
use aftermath_reports::files::jsonl;
use aftermath_reports::record::{Record, Status};
use aftermath_reports::words::plural;
use aftermath_reports::{comparison, write};
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// So many columns that differ are named.
const NAMED_MAX: usize = 20;

/// Compares two files, prints the outcome and writes the report.
pub fn compare(args: &CompareArgs) -> Result<Exit, UsageError> {
    let _folder = Folder::make(&args.out)?;
    for input in [&args.expected, &args.observed] {
        let is_inside =
            |own: PathBuf| args.out.canonicalize().is_ok_and(|out| out.starts_with(own));
        if input.is_dir() && input.canonicalize().is_ok_and(is_inside) {
            let input = input.display();
            return Err(wrong(format!(
                "the report would be read as a part of {input}; choose another --out"
            )));
        }
        let is_report = input.file_stem().is_some_and(|stem| stem == "compare");
        let folder =
            input.canonicalize().ok().and_then(|path| path.parent().map(Path::to_path_buf));
        if is_report && folder.is_some() && folder == args.out.canonicalize().ok() {
            let input = input.display();
            return Err(wrong(format!("the report would overwrite {input}; choose another --out")));
        }
    }
    let (record, differences) = judged(args).map_err(|mistake| UsageError(mistake.to_string()))?;
    let page = write::write_comparison(&args.out, &record, &differences).map_err(wrong)?;
    let mut output = Output::default();
    output.print(&match args.format {
        Format::Json => jsonl(&[&record]),
        Format::Human => {
            let text = comparison::text(&record, &differences, colour());
            format!("{text}\nreport: {}\n", page.display())
        }
    });
    Ok(output.exit(match record.status {
        Status::Broken => Exit::Broken,
        Status::Inconclusive => Exit::Inconclusive,
        Status::Held | Status::NotCovered => Exit::Held,
    }))
}

fn judged(args: &CompareArgs) -> Result<(Record, Vec<Difference>), Diagnostic> {
    let names = [&args.expected, &args.observed].map(|path| path.display().to_string());
    if names == [STDIN; 2] {
        return Err(whole(STDIN, "only one of the two files can be standard input"));
    }
    let parts = (files::parts(&args.expected, FILE_MAX)?, files::parts(&args.observed, FILE_MAX)?);
    let (here, there) = sides(args.id.first().map_or("", String::as_str));
    let expected = &open(&parts.0, Layout { key: here, columns: &args.expected_columns })?;
    let observed = &open(&parts.1, Layout { key: there, columns: &args.observed_columns })?;
    let mut value = args.value.clone();
    if value.is_empty() && expected.iter().any(|table| table.has("value")) {
        value.push("value".to_string());
    }
    let need_expected = |name: &str, option: &str| {
        must_have(expected, name)
            .try_for_each(|table| need(table, name, option, "--expected-columns"))
    };
    let need_observed = |name: &str, option: &str| {
        must_have(observed, name)
            .try_for_each(|table| need(table, name, option, "--observed-columns"))
    };
    for (option, names) in [("--id", &args.id), ("--value", &value)] {
        for (here, there) in names.iter().map(|name| sides(name)) {
            need_expected(here, &format!("{option} NAME"))?;
            need_observed(there, &format!("{option} {here}=NAME"))?;
        }
    }
    let time = args.time.as_deref().unwrap_or("time");
    let (here, there) = sides(time);
    if args.time.is_some() {
        need_observed(there, &format!("--time {here}=NAME"))?;
    }
    if time.contains('=') {
        need_expected(here, &format!("--time NAME={there}"))?;
    }
    // Without values to compare, the other columns are read to tell which of them differ.
    let only_ids = value.is_empty();
    let used: Vec<&str> =
        args.id.iter().flat_map(|name| name.split('=')).chain([here, there]).collect();
    let shared = if only_ids { shared(expected, observed, &used) } else { Vec::new() };
    let columns = |side: fn(&str) -> &str| {
        let names = |names: &[String]| names.iter().map(|name| side(name).to_string()).collect();
        let value = if only_ids { shared.clone() } else { names(&value) };
        Columns { id: names(&args.id), value, time: side(time).to_string(), is_lenient: only_ids }
    };
    let mut due = outputs(expected, &columns(|name| sides(name).0))?;
    if due.is_empty() {
        let help = Some("the first file must contain the expected outputs".to_string());
        return Err(Diagnostic { help, ..whole(&names[0], "the file has no outputs") });
    }
    let mut came = outputs(observed, &columns(|name| sides(name).1))?;
    let mut warnings = Vec::new();
    if only_ids {
        warnings.push(only_ids_warning(&differing(&due, &came, &shared)));
        due.iter_mut().chain(&mut came).for_each(|output| output.value = Box::default());
    }
    let titled = expected.iter().chain(observed).find(|table| table.title_lines() > 0);
    warnings.extend(titled.map(|table| {
        let file = Path::new(table.source.file).file_name().unwrap_or_default().to_string_lossy();
        format!(
            "Skipped {} above the header of {file}.",
            plural(table.title_lines() as u64, "line")
        )
    }));
    let files =
        [expected, observed].map(|all| Vec::from_iter(all.iter().map(|own| own.source.file)));
    let expected = Listed { name: &names[0], parts: &files[0], outputs: &due };
    let observed = Listed { name: &names[1], parts: &files[1], outputs: &came };
    check_spelling(expected, observed)?;
    Ok(judge(expected, observed, args.claims.map(Claims::guarantee), warnings))
}

fn open<'t>(parts: &'t [Part], layout: Layout) -> Result<Vec<Table<'t>>, Diagnostic> {
    parts.iter().map(|part| Table::open(&part.name, &part.text, layout)).collect()
}

/// The columns that all files have, without the `used` ones.
fn shared(expected: &[Table], observed: &[Table], used: &[&str]) -> Vec<String> {
    let tables = expected.iter().chain(observed).filter(|table| !table.names.is_empty());
    let names = tables.map(|table| BTreeSet::from_iter(&table.names));
    let shared = names.reduce(|all, own| &all & &own).unwrap_or_default().into_iter();
    shared.filter(|name| !name.is_empty() && !used.contains(&name.as_str())).cloned().collect()
}

fn only_ids_warning(differing: &[&str]) -> String {
    let named = list(&differing[..differing.len().min(NAMED_MAX)]);
    let more = if differing.len() > NAMED_MAX { ", …" } else { "" };
    match differing {
        [] => format!("{ONLY_IDS}, since there is no column `value`; name others with --value."),
        [_] => format!("{ONLY_IDS}, and the column {named} differs; compare it with --value."),
        _ => {
            format!("{ONLY_IDS}, and the columns {named}{more} differ; compare them with --value.")
        }
    }
}

/// The names of a column in both files: `order_id=orderId`, or one that both have.
fn sides(name: &str) -> (&str, &str) {
    name.split_once('=').unwrap_or((name, name))
}
