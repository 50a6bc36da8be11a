//! `aftermath compare`: the judge for outputs of a system that ran elsewhere.

use super::args::{CompareArgs, Format};
use super::exit::Exit;
use super::folder::Folder;
use super::output::{Output, UsageError, colour, complain, wrong};
use crate::judge::observed::{Columns, has, judge, need, outputs, read};
use crate::scenario::claims::Claims;
use crate::scenario::diagnostic::{Diagnostic, whole};
use crate::scenario::table::Table;
use aftermath_reports::comparison::Difference;
use aftermath_reports::files::jsonl;
use aftermath_reports::record::{Record, Status};
use aftermath_reports::{comparison, write};
use std::path::Path;

/// Compares two files, prints the outcome and writes the report.
pub fn compare(args: &CompareArgs) -> Result<Exit, UsageError> {
    let _folder = Folder::make(&args.out)?;
    for input in [&args.expected, &args.observed] {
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
    let texts = (read(&args.expected)?, read(&args.observed)?);
    let expected = &Table::open(&names[0], &texts.0)?;
    let observed = &Table::open(&names[1], &texts.1)?;
    let mut value = args.value.clone();
    if value.is_empty() && has(expected, "value") {
        value.push("value".to_string());
    }
    for (option, names) in [("--id", &args.id), ("--value", &value)] {
        for (here, there) in names.iter().map(|name| sides(name)) {
            need(expected, here, &format!("{option} NAME"))?;
            need(observed, there, &format!("{option} {here}=NAME"))?;
        }
    }
    let time = args.time.as_deref().unwrap_or("time");
    let (here, there) = sides(time);
    if args.time.is_some() {
        need(observed, there, &format!("--time {here}=NAME"))?;
    }
    if time.contains('=') {
        need(expected, here, &format!("--time NAME={there}"))?;
    }
    let columns = |side: fn(&str) -> &str| {
        let names = |names: &[String]| names.iter().map(|name| side(name).to_string()).collect();
        Columns { id: names(&args.id), value: names(&value), time: side(time).to_string() }
    };
    let due = outputs(expected, &columns(|name| sides(name).0))?;
    if due.is_empty() {
        let help = Some("the first file must contain the expected outputs".to_string());
        return Err(Diagnostic { help, ..whole(&names[0], "the file has no outputs") });
    }
    let came = outputs(observed, &columns(|name| sides(name).1))?;
    if value.is_empty() {
        complain(
            "only ids are compared: there is no column `value`; use --value to name another \
             column\n",
        );
    }
    let promise = args.claims.map(Claims::guarantee);
    Ok(judge((&names[0], &due), (&names[1], &came), promise))
}

/// The names of a column in both files: `order_id=orderId`, or one that both have.
fn sides(name: &str) -> (&str, &str) {
    name.split_once('=').unwrap_or((name, name))
}
