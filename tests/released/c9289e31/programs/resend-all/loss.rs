use aftermath::Scenario;
use super::resend_all::RESEND_ALL;

#[test]
fn no_output_is_lost_when_a_machine_is_lost() {
    Scenario::load("tests/released/c9289e31/programs/resend-all/loss.toml").with(RESEND_ALL).seeds(0..20).run().assert_held();
}
