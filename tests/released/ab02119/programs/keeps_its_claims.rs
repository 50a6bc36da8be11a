use aftermath_harness::campaign::Campaign;
use aftermath_harness::{Registry, formulas, scenario};
use aftermath_reports::record::Status;
// …
#[test]
fn keeps_its_claims() {
    let registry = Registry::built_in().with(first_strategy::RESEND_ALL);
    let file = "scenarios/honest.toml".as_ref();
    let scenario = scenario::load(file, &registry, &formulas::names()).expect("it is valid");
    let campaign = Campaign {
        scenarios: &[scenario],
        seeds: Some(0..2),
        strategies: vec![first_strategy::RESEND_ALL.name.to_string()],
        jobs: 2,
        worlds: None,
    };
    let outcome = campaign.run(&registry, &|_| {});
    for case in outcome.cases {
        assert_ne!(case.status, Status::Broken, "{}", case.case);
    }
}
