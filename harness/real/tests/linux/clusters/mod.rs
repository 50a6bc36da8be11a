//! The cluster backend, called directly. Nodes and clients are sh scripts.

mod faults;
mod fixture;
mod isolation;
mod peer;
mod setups;

use super::is_selected;
use fixture::Fixture;
use std::process::Command;

/// If the tests have started this program as a part of theirs, runs that part and exits.
pub fn run_part() {
    match std::env::args().nth(1).as_deref() {
        Some(peer::COMMAND) => peer::main(),
        Some(isolation::COMMAND) => isolation::main(),
        _ => {}
    }
}

pub fn run_tests() {
    run! { setups::bad_plans_and_missing_programs_are_rejected_before_a_run, }
    if let Err(error) = Fixture::new().check() {
        // A bug in the backend must not pass for a restriction.
        let unshare = Command::new("unshare").args(["-Urnpf", "--mount-proc", "true"]).output();
        assert!(!unshare.is_ok_and(|output| output.status.success()), "`unshare` works: {error}");
        setups::assert_has_remedies(&error.to_string());
        println!("user namespaces are restricted here, so only this error was tested: {error}");
        return;
    }
    run! {
        faults::a_run_records_its_history_leaders_and_traffic,
        faults::a_partition_isolates_the_leader_with_its_client_and_heals,
        faults::a_one_way_partition_lets_the_other_way_pass,
        faults::delays_add_up_and_loss_drops_packets,
        faults::a_crash_resets_and_a_lost_machine_is_silent_and_empty,
        faults::a_fault_hits_every_node_of_a_role,
        faults::a_stop_waits_for_all_processes_until_the_grace_period_ends,
        faults::a_paused_leader_is_still_probed,
        faults::a_fault_without_a_target_does_not_start,
        faults::a_fenced_node_stays_off,
        faults::exits_are_reported_and_only_a_supervisor_restarts,
        faults::an_exit_is_the_effect_of_a_command_only_until_a_second_after_it,
        faults::a_node_that_does_not_come_back_is_reported,
        faults::a_client_that_hangs_is_replaced,
        isolation::nodes_have_no_route_out_and_no_access_to_the_kernel,
        isolation::commands_get_their_variables_user_and_files,
        setups::a_node_that_does_not_start_is_reported_with_its_log,
        setups::failed_scripts_and_a_missing_leader_are_reported,
        setups::a_client_that_breaks_the_protocol_is_reported,
        setups::a_client_that_never_answers_is_reported_after_three_timeouts,
        setups::restricted_namespaces_are_reported_with_the_remedies,
        isolation::a_finished_or_killed_run_leaves_nothing,
    }
}
