//! The probes, with their results on Linux and, where they differ, in a simulation.
//!
//! A row has the faults, the number of seconds, the scripts of the server and the client, and the
//! results of the client's calls. In a script, `@5` sleeps until second 5.

use super::Fault::{Crash, CutToClient, CutToServer, MachineLoss, Partition};
use super::{Probe, assert_simulated};

/// The fault lasts until the probe ends.
const NEVER: u32 = u32::MAX;

macro_rules! probes {
    ($($(#[$slow:meta])? $name:ident: $faults:expr, $seconds:expr, $server:expr, $client:expr
        => $linux:literal $(, simulated $simulated:literal)?;)*) => {
        pub(super) const PROBES: &[(&str, Probe)] = &[$((stringify!($name), Probe {
            faults: &$faults,
            server: $server,
            client: $client,
            seconds: $seconds,
            results: &[$linux $(, $simulated)?],
        })),*];

        $(#[test]
        #[cfg_attr(not(interposed), ignore = "needs interposition")]
        $(#[cfg_attr(interposed, $slow)])?
        fn $name() {
            assert_simulated(find(stringify!($name)));
        })*
    };
}

pub(super) fn find(name: &str) -> &'static Probe {
    &PROBES.iter().find(|(known, _)| *known == name).expect("the table has it").1
}

probes! {
    an_idle_connection_survives_a_partition:
        [(Partition, 3, 12)], 18, "accept read write", "connect @14 write read"
        => "ok ok 1";
    a_write_arrives_after_a_short_partition:
        [(Partition, 3, 7)], 14, "accept read write", "connect @5 write read"
        => "ok ok 1@8", simulated "ok ok 1@7";
    #[ignore = "slow: run `.ci/wide tcp`"]
    a_write_arrives_after_a_long_partition:
        [(Partition, 3, 35)], 70, "accept read write", "connect @5 write read"
        => "ok ok 1@59", simulated "ok ok 1@35";
    #[ignore = "slow: run `.ci/wide tcp`"]
    retransmissions_back_off:
        [(CutToServer, 3, 35)], 70, "accept read write", "connect @5 write read"
        => "ok ok 1@59", simulated "ok ok 1@35";
    #[ignore = "slow: run `.ci/wide tcp`"]
    a_write_times_out_in_a_partition:
        [(Partition, 3, NEVER)], 1030, "accept", "connect @5 write write read read write shutdown"
        => "ok ok ok HostUnreachable@940 EOF BrokenPipe ok",
        simulated "ok ok ok TimedOut@125 EOF BrokenPipe ok";
    a_shutdown_arrives_after_a_partition:
        [(Partition, 3, 7)], 14, "accept read write", "connect @5 shutdown read"
        => "ok ok 1@8", simulated "ok ok 1@7";
    bytes_of_a_closed_socket_arrive_after_a_partition:
        [(Partition, 3, 7)], 14, "accept @5 write close", "connect read read"
        => "ok 1@8 EOF", simulated "ok 1@7 EOF";
    #[ignore = "slow: run `.ci/wide tcp`"]
    a_closed_socket_gives_up_in_a_long_partition:
        [(CutToClient, 3, 128)], 240, "accept @5 write close", "connect read"
        => "ok waits";
    a_reader_notices_no_partition:
        [(Partition, 3, NEVER)], 14, "accept @5 write", "connect read"
        => "ok waits";
    a_sender_without_acks_stalls:
        [(CutToServer, 3, NEVER)], 14, "accept nodelay @5 write @7 write @9 write",
        "connect read read read"
        => "ok 1@5 waits";
    a_stalled_sender_still_resets:
        [(CutToServer, 3, NEVER), (Crash, 9, NEVER)], 12, "accept nodelay @5 write @7 write",
        "connect write read read"
        => "ok ok 1@5 ConnectionReset@9";
    a_stalled_sender_resumes:
        [(CutToServer, 3, 10)], 18, "accept nodelay @5 write @7 write", "connect read read"
        => "ok 1@5 1@12", simulated "ok 1@5 1@10";
    #[ignore = "slow: run `.ci/wide tcp`"]
    a_connect_times_out_without_an_answer:
        [(CutToServer, 3, NEVER)], 155, "", "@5 connect"
        => "TimedOut@138", simulated "TimedOut@125";
    #[ignore = "slow: run `.ci/wide tcp`"]
    syns_back_off:
        [(CutToServer, 3, 27)], 50, "", "@5 connect"
        => "ok@40", simulated "ok@27";
    a_connect_fails_until_a_partition_heals:
        [(Partition, 3, 10)], 16, "", "@5 connect @12 connect"
        => "HostUnreachable@8 ok", simulated "ok@10 ok";
    a_full_accept_queue_delays_a_connect:
        [], 22, "@13 accept", "connect @1 connect @3 connect"
        => "ok ok ok@14", simulated "ok ok ok@13";
    a_crash_closes_a_connection:
        [(Crash, 3, NEVER)], 10, "accept", "connect read @5 write @7 write read shutdown"
        => "ok EOF@3 ok BrokenPipe EOF ok";
    a_crash_with_unread_bytes_resets_a_reader:
        [(Crash, 3, NEVER)], 8, "accept", "connect write read read write shutdown"
        => "ok ok ConnectionReset@3 EOF BrokenPipe ok";
    a_crash_with_unread_bytes_resets_a_writer:
        [(Crash, 3, NEVER)], 8, "accept", "connect write @5 write write read"
        => "ok ok ConnectionReset BrokenPipe EOF";
    a_crash_resets_a_blocked_writer:
        [(Crash, 3, NEVER)], 8, "accept", "connect flood write"
        => "ok ConnectionReset@3 BrokenPipe";
    bytes_from_before_a_reset_can_be_read:
        [(Crash, 3, NEVER)], 8, "accept write", "connect write @5 read read read"
        => "ok ok 1 ConnectionReset EOF";
    a_crash_resets_the_accept_queue:
        [(Crash, 3, NEVER)], 8, "", "connect read"
        => "ok ConnectionReset@3";
    a_port_is_closed_until_the_restart:
        [(Crash, 3, 7)], 16, "accept", "connect @5 connect @11 write @13 write connect"
        => "ok ConnectionRefused ok BrokenPipe ok";
    bytes_in_flight_survive_a_crash:
        [(CutToClient, 3, 10), (Crash, 7, NEVER)], 18, "accept @5 write close", "connect read-all"
        => "ok 1@12", simulated "ok 1@10";
    a_reset_is_lost_in_a_partition:
        [(Partition, 3, 8), (Crash, 5, NEVER)], 16, "accept", "connect write @12 write read"
        => "ok ok ok ConnectionReset";
    a_lost_reset_is_not_repeated:
        [(Partition, 3, 8), (Crash, 5, NEVER)], 14, "accept", "connect write read"
        => "ok ok waits";
    a_lost_machine_is_silent:
        [(MachineLoss, 3, NEVER)], 14, "accept", "connect @5 write @7 write shutdown read"
        => "ok ok ok ok waits";
    a_connect_to_a_lost_machine_fails:
        [(MachineLoss, 3, NEVER)], 12, "", "@5 connect"
        => "HostUnreachable@8", simulated "waits";
    a_reader_notices_no_reboot:
        [(MachineLoss, 3, 6)], 14, "accept", "connect read"
        => "ok waits";
    a_rebooted_machine_resets_a_write:
        [(MachineLoss, 3, 6)], 14, "accept", "connect @10 write read read write connect"
        => "ok ok ConnectionReset EOF BrokenPipe ok";
    a_rebooted_machine_resets_a_retransmission:
        [(MachineLoss, 3, 13)], 25, "accept", "connect @5 write read"
        => "ok ok ConnectionReset@18", simulated "ok ok ConnectionReset@13";
    bytes_in_flight_are_lost_with_their_machine:
        [(CutToClient, 3, 10), (MachineLoss, 7, 9)], 14, "accept @5 write close", "connect read"
        => "ok waits";
    keepalive_detects_a_lost_machine:
        [(MachineLoss, 3, NEVER)], 15, "accept", "connect keepalive read"
        => "ok ok TimedOut@10";
    keepalive_detects_a_reboot:
        [(MachineLoss, 2, 4)], 15, "accept", "connect keepalive read"
        => "ok ok ConnectionReset@6";
    keepalive_survives_a_short_partition:
        [(Partition, 3, 7)], 15, "accept", "connect keepalive read"
        => "ok ok waits";
    keepalive_is_off_while_bytes_are_unacknowledged:
        [(MachineLoss, 3, NEVER)], 14, "accept", "connect keepalive @5 write read"
        => "ok ok ok waits";
    a_user_timeout_detects_a_lost_machine:
        [(MachineLoss, 3, NEVER)], 15, "accept", "connect user-timeout @5 write read"
        => "ok ok ok TimedOut@9";
    a_user_timeout_expires_although_the_peer_sends:
        [(CutToServer, 3, NEVER)], 20, "accept @4 heartbeats",
        "connect user-timeout @5 write read-all"
        => "ok ok ok TimedOut@9";
    #[ignore = "slow: run `.ci/wide tcp`"]
    a_closed_window_is_no_timeout:
        [], 130, "accept", "connect flood"
        => "ok waits";
    a_user_timeout_expires_at_a_closed_window:
        [], 15, "accept", "connect user-timeout flood"
        => "ok ok TimedOut@4";
}
