//! The cluster backend, called directly. Nodes and clients are sh scripts.

mod actions;
mod deterministic;
mod faults;
mod fixture;
mod isolation;
mod machine;
mod pace;
mod peer;
mod power;
mod programs;
mod recovery;
mod replicas;
mod setups;
mod shrink;
mod stop_at;
mod triggers;
mod verdicts;

use super::suite::{Test, quick, slow};

/// If the tests have started this program as a part of theirs, runs that part and exits.
pub fn run_part() {
    match std::env::args().nth(1).as_deref() {
        Some(peer::COMMAND) => peer::main(),
        Some(isolation::COMMAND) => isolation::main(),
        _ => {}
    }
}

pub fn tests() -> Vec<Test> {
    let with_cluster = [
        quick(faults::a_run_records_its_history_leaders_and_traffic),
        quick(faults::a_partition_isolates_the_leader_with_its_client_and_heals),
        quick(faults::a_fault_hits_every_node_of_a_role),
        quick(isolation::nodes_have_no_route_out_and_no_access_to_the_kernel),
        slow(faults::a_one_way_partition_lets_the_other_way_pass),
        slow(faults::a_crash_resets_and_a_lost_machine_is_silent_and_empty),
        slow(faults::a_stop_waits_for_all_processes_until_the_grace_period_ends),
        slow(faults::a_paused_leader_is_still_probed),
        slow(faults::a_fault_without_a_target_does_not_start),
        slow(faults::a_fenced_node_stays_off),
        slow(faults::exits_are_reported_and_only_a_supervisor_restarts),
        slow(isolation::nodes_do_not_inherit_the_descriptors_of_the_caller),
        slow(isolation::commands_get_their_variables_user_and_files),
        slow(setups::restricted_namespaces_are_reported_with_the_remedies),
        slow(isolation::a_finished_or_killed_run_leaves_nothing),
        slow(faults::a_node_has_a_clock_of_its_own_across_restarts),
        slow(faults::a_full_disk_takes_no_block_until_it_heals),
        slow(verdicts::no_run_holds_without_evidence_from_every_node).alone(),
        slow(verdicts::no_correct_store_is_accused_and_notes_say_what_is_unclear).alone(),
        slow(verdicts::faults_of_disks_and_of_drawn_targets_have_their_effects).alone(),
        slow(verdicts::the_self_test_names_what_a_recipe_cannot_see),
        slow(power::only_what_an_ended_sync_covers_is_safe_in_real_time).alone(),
        slow(faults::delays_add_up_and_loss_drops_packets).alone(),
        slow(faults::an_exit_is_the_effect_of_a_command_only_until_a_second_after_it).alone(),
        slow(faults::a_node_that_does_not_come_back_is_reported).alone(),
        slow(faults::a_client_that_hangs_is_replaced).alone(),
        slow(setups::a_node_that_does_not_start_is_reported_with_its_log).alone(),
        slow(setups::failed_scripts_and_a_missing_leader_are_reported).alone(),
        slow(setups::a_client_that_breaks_the_protocol_is_reported).alone(),
        slow(setups::a_client_that_never_answers_is_reported_after_three_timeouts).alone(),
    ];
    let in_virtual_time = [
        quick(deterministic::a_crash_loses_the_same_writes_in_every_replay),
        slow(power::only_what_an_ended_sync_covers_is_safe_in_virtual_time),
        slow(power::a_power_loss_during_a_sync_can_keep_a_cut_without_its_data),
        slow(deterministic::a_seed_repeats_its_run_and_another_seed_does_not),
        slow(deterministic::the_merged_log_has_the_lines_of_all_hosts_in_order),
        slow(deterministic::clocks_jump_and_drift_by_the_given_amounts),
        slow(deterministic::a_call_that_is_not_simulated_is_inconclusive),
        slow(deterministic::a_thread_that_spins_is_inconclusive),
        slow(programs::a_thread_that_spins_is_preempted_repeatably),
        slow(programs::only_storms_and_pollers_in_idle_processes_are_slowed),
        slow(programs::a_feature_that_a_program_does_without_is_noted_once),
        slow(programs::the_cpu_time_of_the_command_includes_its_servers).alone(),
        slow(deterministic::a_wait_in_the_kernel_is_inconclusive),
        slow(deterministic::leaders_are_probed_only_when_needed_and_faults_still_hit_them),
        slow(deterministic::a_shrunk_scenario_has_only_the_fault_that_matters_and_replays),
        slow(shrink::a_fault_changes_nothing_in_a_run_before_it_is_due),
        slow(shrink::a_shrunk_scenario_is_short_and_repeats_from_another_folder),
        slow(stop_at::the_disks_are_those_of_the_usual_run_and_no_process_goes_on),
        slow(stop_at::enter_or_ctrl_c_ends_a_stopped_run_and_leaves_nothing),
        slow(stop_at::a_stop_that_cannot_be_made_is_an_error),
        slow(deterministic::a_cluster_passes_its_own_baseline_until_it_gets_slower),
        slow(triggers::a_crash_of_one_millisecond_at_a_log_line_hits_a_compaction),
        slow(triggers::a_reply_that_a_client_has_lost_excuses_no_exit_of_the_server),
        slow(triggers::a_window_counts_the_steps_of_each_node_and_prolongs_the_load),
        slow(triggers::a_drawn_fault_that_finds_no_leader_is_left_out_unless_none_starts),
        slow(triggers::optional_faults_are_left_out_unless_none_starts),
        slow(triggers::wide::twenty_overlapping_faults_hold_and_repeat),
        slow(triggers::wide::observing_the_points_changes_nothing_in_a_run),
        quick(recovery::a_cluster_that_serves_no_new_client_for_15_minutes_is_broken),
        slow(recovery::wide::an_outage_is_a_failure_whatever_the_nodes_do_meanwhile),
        slow(recovery::a_late_recovery_is_inconclusive_unless_it_shows_a_loss),
        slow(recovery::wide::a_broken_client_is_no_failure_of_the_cluster),
        slow(recovery::a_cluster_that_may_need_an_operator_is_inconclusive),
        slow(recovery::wide::a_campaign_counts_and_shrinks_a_run_that_never_recovers),
        slow(recovery::a_node_that_is_not_back_after_15_minutes_is_broken),
        slow(recovery::a_node_that_is_late_or_may_need_an_operator_is_inconclusive),
        slow(recovery::work_that_the_system_holds_is_stuck_and_never_lost),
        slow(recovery::pending_work_counts_whichever_client_reports_it),
        quick(pace::operations_overlap_at_the_same_mean_rate),
        slow(pace::turns_stay_even_where_results_depend_on_them),
        slow(pace::a_burst_has_its_time_and_bound_and_is_no_fault),
        slow(pace::wide::overlaps_and_bursts_find_defects_that_even_turns_miss),
        slow(actions::actions_that_fail_are_listed_and_delay_nothing),
        slow(actions::wide::a_compaction_that_drops_a_value_is_found),
        slow(actions::an_action_excuses_no_crash_and_no_outage),
        slow(actions::half_an_action_is_repaired_or_else_accuses_nobody),
        slow(replicas::an_allowed_loss_on_one_replica_hides_no_duplicate_on_the_next),
        slow(replicas::wide::every_replica_of_a_log_is_read_and_named),
        slow(replicas::wide::the_replicas_of_other_data_types_are_read_and_named),
        slow(replicas::wide::a_run_holds_once_an_open_transaction_has_expired),
        slow(replicas::records_behind_an_open_transaction_are_pending_and_not_lost),
    ];
    let mut tests = vec![quick(setups::bad_plans_and_missing_programs_are_rejected_before_a_run)];
    tests.extend(with_cluster.map(|test| test.needs(machine::can_run_clusters)));
    tests.extend(in_virtual_time.map(|test| test.needs(machine::can_run_in_virtual_time)));
    tests
}
