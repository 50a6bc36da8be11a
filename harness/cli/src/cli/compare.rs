//! `aftermath compare`: the judge for outputs of a system that ran elsewhere.

use super::args::{CompareArgs, Format};
use super::exit::Exit;
use super::folder::{Folder, Writes};
use super::output::{Output, UsageError, complain, screen, wrong};
use aftermath_core::claims::Claims;
use aftermath_judge::observed::{self, Comparison, Request};
use aftermath_record::files::records_jsonl;
use aftermath_record::success::{Completeness, Standing, decide};
use aftermath_reports::comparison;
use aftermath_reports::write::{self, ResultKind};
use aftermath_tables::diagnostic::{Diagnostic, whole};
use aftermath_tables::files::STDIN;
use std::path::{Path, PathBuf};

/// Compares two files, prints the outcome and writes the report.
pub fn compare(args: &CompareArgs) -> Result<Exit, UsageError> {
    let _folder = Folder::make(&args.out)?;
    for input in [&args.expected, &args.observed] {
        let is_inside =
            |folder: PathBuf| args.out.canonicalize().is_ok_and(|out| out.starts_with(folder));
        if input.is_dir() && input.canonicalize().is_ok_and(is_inside) {
            let input = input.display();
            return Err(wrong(format!(
                "the report would be read as a part of {input}; choose another --out"
            )));
        }
    }
    let writes = Writes::of(ResultKind::Comparison, &[]).reading([&args.expected, &args.observed]);
    let _results = Folder::of_results(&args.out, &writes)?;
    let all = judged(args).map_err(|problem| UsageError(problem.to_string()))?;
    let Comparison { record, duplicated, .. } = &all;
    let page =
        write::write_comparison(&args.out, record, *duplicated, &|visit| all.differences(visit));
    let page = page.map_err(wrong)?;
    let mut output = Output::default();
    output.print_as(
        args.format,
        &match args.format {
            Format::Json => records_jsonl(std::slice::from_ref(record)),
            Format::Human => {
                let text = comparison::text(record, *duplicated, screen());
                format!("{text}\nreport: {}\n", page.display())
            }
        },
    );
    if args.claims.is_none() && all.standing() == Standing::Broken {
        let can_allow = record.counts.wrong + record.counts.unexpected == 0;
        let advice =
            if can_allow { "; to allow losses or duplicates, name a --guarantee" } else { "" };
        complain(&format!("failed: the outputs differ{advice}\n"));
    }
    Ok(output.exit(decide(Completeness::Whole, [all.standing()]).into()))
}

fn judged(args: &CompareArgs) -> Result<Comparison, Diagnostic> {
    if [&args.expected, &args.observed].iter().all(|path| *path == Path::new(STDIN)) {
        return Err(whole(STDIN, "only one of the two files can be standard input"));
    }
    let request = Request {
        expected: &args.expected,
        observed: &args.observed,
        id: &args.id,
        value: &args.value,
        ignore: &args.ignore,
        time: args.time.as_deref(),
        headers: [&args.expected_columns, &args.observed_columns],
        quotes: args.quotes.map_or([None; 2], |both| both.map(Some)),
        memory_mib: args.memory,
    };
    observed::compare(&request, args.claims.map(Claims::guarantee))
}
