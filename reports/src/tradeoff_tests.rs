//! The trade-off on the page.

use crate::html;
use crate::sample::point as run;
use aftermath_record::record::ValueClass;
use aftermath_record::summary::Report;

#[test]
fn the_figure_leads_a_page_with_a_matrix_and_has_the_command_of_the_worst_run() {
    let page = |cases: [&str; 2]| {
        let records = [(0, 400), (0, 700), (1, 900)].map(|(at, ms)| run(cases[at], "a", ms, 9));
        html::render(&Report::of(&records, &[])).unwrap()
    };
    let leads = |page: &str| page.find("id=\"tradeoff-1\"") < page.find("<table class=\"outcome");
    let matrix = page(["m, k=1", "m, k=2"]);
    assert!(leads(&matrix) && !leads(&page(["one", "two"])));
    assert_eq!(matrix.matches("id=\"tradeoff-1\"").count(), 1);
    assert!(matrix.contains(
        "worst recovery time</small><pre>aftermath run s.toml --case m, k=1 -s a --seed 700<"
    ));
}

#[test]
fn the_details_of_a_point_have_its_harm() {
    let mut records = [run("m, k=1", "lossy", 400, 0), run("m, k=2", "sound", 900, 50)];
    records[0].counts.lost = 5;
    records[0].counts.wrong = 7;
    records[0].observed.value = ValueClass::Diverges;
    let page = html::render(&Report::of(&records, &[])).unwrap();
    assert!(
        page.contains("On average <b class=\"fewer\">5</b> lost</p><p><b class=\"wrong\">7</b>")
    );
}
