//! The record of a run, and tables, plots and pages made from records alone.
//!
//! | task | file |
//! |---|---|
//! | the record of one run | [`record`] |
//! | the numbers of a run | [`quantity`] |
//! | reading records from a file | [`load`] |
//! | writing files | [`files`] |
//! | the files of a report | [`write`](mod@write) |
//! | one run around its fault | [`story`], in words [`steps`] |
//! | adding up the runs of one case and strategy | [`summary`], of `row` |
//! | what arrived, in the words of the field | [`outcome`] |
//! | the lines that people compare, and the sentence above them | [`overview`] |
//! | words for guarantees, times and percentages; rows in words | [`words`], `cells` |
//! | the cost beside an outcome: traffic or CPU time | `cost` |
//! | the explanation of one run | [`explain`](mod@explain) |
//! | tables for the terminal | [`table`], laid out by `grid` |
//! | CSV for spreadsheets | [`summary_csv`] |
//! | the results of a sweep of failures | [`sweep`] |
//! | the results of a search over one setting | [`search`] |
//! | JUnit XML for programs that run tests | [`junit`] |
//! | Markdown for pull requests and issues | [`markdown`] |
//! | outputs of another system, beside those that should have come | [`comparison`] |
//! | figures | [`figures`], with scales from `axis` and looks from `style` |
//! | painting a figure as SVG or PNG | `scene`, `paint`, `font` |
//! | the page | [`html`] and `templates/report.html` |
//!
//! Everything is a function of records: equal records give equal bytes. Nothing here knows how a
//! run was made, and nothing reads a clock, an environment variable or a host name.

mod axis;
mod cells;
mod checker;
pub mod comparison;
mod cost;
pub mod evidence;
pub mod explain;
pub mod figures;
pub mod files;
mod font;
mod grid;
pub mod harm;
pub mod html;
pub mod junit;
pub mod load;
pub mod markdown;
pub mod outcome;
pub mod overview;
mod paint;
pub mod quantity;
pub mod record;
mod row;
mod scene;
pub mod search;
pub mod setting;
mod spread;
pub mod steps;
pub mod story;
mod style;
pub mod summary;
pub mod summary_csv;
pub mod sweep;
pub mod table;
pub mod words;
pub mod write;

#[cfg(test)]
mod documented;
#[cfg(test)]
mod sample;
