//! The command table of `docs/cli.md` lists the commands and flags that `--help` prints.
//!
//! `AFTERMATH_BLESS=1 cargo test cli_page::` writes the table again; review it.

use crate::support::{aftermath, root, text_of};

const PAGE: &str = "docs/cli.md";
const BEGIN: &str = "<!-- commands -->\n";
const END: &str = "<!-- end of commands -->";

/// The entries below a heading of a help text, as their name and description. Wrapped
/// descriptions are joined.
fn entries(help: &str, heading: &str) -> Vec<(String, String)> {
    let below = help.lines().skip_while(|line| *line != heading).skip(1);
    let mut entries: Vec<(String, String)> = Vec::new();
    for line in below.take_while(|line| line.is_empty() || line.starts_with(' ')) {
        let text = line.trim();
        let indent = line.len() - line.trim_start().len();
        // Flags without a short form are indented by 6, and descriptions by at least 8.
        if (1..=6).contains(&indent) && !text.is_empty() {
            let (name, description) = text.split_once("  ").unwrap_or((text, ""));
            entries.push((name.to_string(), description.trim().to_string()));
        } else if let Some((_, description)) = entries.last_mut() {
            *description = format!("{description} {text}").trim().to_string();
        }
    }
    entries
}

/// The headings of the groups of commands in the help of the program.
fn groups(help: &str) -> impl Iterator<Item = &str> {
    let below_usage = help.lines().skip_while(|line| !line.starts_with("Usage: ")).skip(1);
    let commands = below_usage.take_while(|line| *line != "Options:");
    commands.filter(|line| !line.is_empty() && !line.starts_with(' '))
}

/// The table row of a command: its usage line, its summary and its flags.
fn row(command: &str, summary: &str) -> String {
    let help = aftermath(&[command, "--help"]).exits(0).stdout;
    let usage = help.lines().find_map(|line| line.strip_prefix("Usage: "));
    // The program's own name differs between platforms.
    let (_, usage) = usage.and_then(|usage| usage.split_once(' ')).expect("a usage line");
    let flags: Vec<String> = entries(&help, "Options:")
        .into_iter()
        .filter(|(flag, _)| !flag.ends_with("--help") && !usage.contains(flag.as_str()))
        .map(|(flag, _)| format!("`{flag}`"))
        .collect();
    let cells =
        [format!("`{}`", usage.replace(" [OPTIONS]", "")), summary.into(), flags.join(", ")];
    let cells = cells.map(|cell| cell.replace(['<', '>'], "").replace('|', "\\|"));
    format!("| {} |\n", cells.join(" | "))
}

#[test]
fn the_page_lists_every_command_and_flag() {
    let help = aftermath(&["--help"]).exits(0).stdout;
    let mut table = "| Task | Command | Purpose | Options |\n|---|---|---|---|\n".to_string();
    for heading in groups(&help) {
        // Only the first row of a group names its task.
        let mut task = heading.trim_end_matches(':');
        for (command, summary) in entries(&help, heading) {
            if command != "help" {
                table += &format!("| {task} {}", row(&command, &summary));
                task = "";
            }
        }
    }
    assert!(table.lines().count() > 14, "commands are missing:\n{table}");
    assert!(table.contains("`--shard I/N`"), "no flags were found:\n{table}");

    let page = text_of(PAGE);
    let (before, rest) = page.split_once(BEGIN).expect("the table is marked");
    let (committed, after) = rest.split_once(END).expect("its end is marked");
    if std::env::var_os("AFTERMATH_BLESS").is_some() {
        let page = format!("{before}{BEGIN}{table}{END}{after}");
        std::fs::write(root().join(PAGE), page).expect("the page can be written");
    } else {
        assert!(
            committed == table,
            "{PAGE} is out of date; run `AFTERMATH_BLESS=1 cargo test cli_page::`.\n\n{table}"
        );
    }
}

#[test]
fn entries_are_read_from_both_layouts_of_help() {
    let help = "\
Options:
      --out <DIR>  Folder for
                   the report
      --world <WORLD>
          Where to run

          - events: the event loop
  -h, --help       Print help

Examples:
  aftermath run --seeds 7
";
    let expected = [
        ("--out <DIR>", "Folder for the report"),
        ("--world <WORLD>", "Where to run - events: the event loop"),
        ("-h, --help", "Print help"),
    ];
    let expected = expected.map(|(name, description)| (name.to_string(), description.to_string()));
    assert_eq!(entries(help, "Options:"), expected);
}
