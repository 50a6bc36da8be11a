//! The control run of a service with a source and a sink. It has two stages:
//!
//! 1. The sink is cut off, so that accepted inputs wait in the service. Then every host is lost, and
//!    the source is cut off, so that it can send nothing again. No output may arrive.
//! 2. If duplicates are forbidden, further inputs pass through, and every host is lost again. When
//!    the source repeats those inputs, the service cannot know them without asking the sink.

use super::super::{World, ms, with_source_and_sink};
use super::{DOWN_MS, LEAD_MS, START_MS, Survivor, between, has_payload};
use crate::System;
use crate::watch::Progress;
use aftermath_core::faults::FaultSettings;
use aftermath_core::hosts::{HostsPlan, Input, Packet, PacketKind, Sent};
use aftermath_units::MILLISECOND;
use std::mem::ManuallyDrop;

/// The inputs that are accepted while the sink is cut off.
const WAITING: [u64; 4] = [0, 1, 2, 3];
/// An input that cannot reach the service. If it has an output, outputs do not come from inputs.
const UNSENT: u64 = 4;
/// The inputs that are sent before and after the second loss.
const REPEATED: [u64; 4] = [5, 6, 7, 8];
/// A new input after those, which shows that the service works.
const NEW: u64 = 9;

/// The time between the inputs of a group.
const INTERVAL_MS: u64 = 10;
/// How long a group of inputs gets for its responses and outputs.
const RESPONSE_MS: u64 = 1000;
/// Keeps the new input away from the round times at which timers expire.
const ODD_MS: u64 = 137;
/// The new input may take this much longer than the others did.
const MARGIN_MS: u64 = 10;
/// How long a sink gets after the first loss to reconnect and to poll.
const RECONNECT_MS: u64 = 3000;

/// The instants of the run, in ms.
struct Timetable {
    sink_is_cut: u64,
    first_loss: u64,
    source_is_back: u64,
    first_sending: u64,
    second_loss: u64,
    second_sending: u64,
    new_input: u64,
}

impl Timetable {
    /// `start` is the time that the hosts need to start.
    fn new(start: u64) -> Timetable {
        let first_loss = start + RESPONSE_MS;
        let source_is_back = first_loss + start + RECONNECT_MS;
        let first_sending = source_is_back + RESPONSE_MS;
        let second_loss = first_sending + RESPONSE_MS;
        let second_sending = second_loss + start;
        Timetable {
            sink_is_cut: start,
            first_loss,
            source_is_back,
            first_sending,
            second_loss,
            second_sending,
            new_input: second_sending + RESPONSE_MS + ODD_MS,
        }
    }

    /// When an input is first sent.
    fn due(&self, input: u64) -> u64 {
        match input {
            UNSENT => self.first_loss + 2 * DOWN_MS,
            NEW => self.new_input,
            _ if WAITING.contains(&input) => self.sink_is_cut + (input + 1) * INTERVAL_MS,
            _ => self.first_sending + (input - REPEATED[0]) * INTERVAL_MS,
        }
    }
}

pub(super) fn survivor(
    system: System,
    plan: HostsPlan,
    forbids_duplicates: bool,
    mocks: &[String],
    progress: &Progress,
) -> Result<Option<Survivor>, String> {
    let Some(first) = plan.inputs.first() else { return Ok(None) };
    let timetable = Timetable::new(ms(first.due).max(START_MS));
    let inputs = (0..=NEW).zip(plan.inputs.iter().cycle());
    let inputs =
        inputs.map(|(id, input)| Input { due: timetable.due(id) * MILLISECOND, ..input.clone() });
    let plan = HostsPlan { inputs: inputs.collect(), faults: Vec::new(), ..plan };
    let delay = timetable.second_sending - timetable.first_sending;
    let repeats = REPEATED.map(|id| ((timetable.due(id) + delay) * MILLISECOND, id as usize));
    let hosts = with_source_and_sink(system, repeats.into())?;
    // The process ends with the run, so nothing has to be taken down.
    let mut world = ManuallyDrop::new(World::new(hosts, plan, progress, None)?);
    if waiting_inputs_survive(&mut world, &timetable, mocks)? {
        return Ok(Some(Survivor::Data));
    }
    let has_second_stage = forbids_duplicates && mocks.is_empty();
    let drops_duplicates = has_second_stage && processed_ids_survive(&mut world, &timetable)?;
    Ok(drops_duplicates.then_some(Survivor::ProcessedIds))
}

fn waiting_inputs_survive(
    world: &mut World,
    timetable: &Timetable,
    mocks: &[String],
) -> Result<bool, String> {
    let names = world.names.clone();
    let (nodes, outside) = names.split_at(world.node_count());
    let (source, sink) = outside.split_at(1);
    let partition = || FaultSettings::Partition(Default::default());
    world.run_until(timetable.sink_is_cut)?;
    let cut_ms = timetable.first_loss - world.now;
    world.add_fault(
        partition(),
        between(sink, &[nodes, source].concat()),
        world.now,
        cut_ms + 1,
    )?;
    world.run_until(timetable.first_loss - LEAD_MS)?;
    let waiting: Vec<u64> = WAITING
        .into_iter()
        .filter(|id| is_accepted(world, *id) && !has_output(world, *id))
        .collect();
    if waiting.is_empty() {
        return Ok(false);
    }
    let cut_ms = timetable.source_is_back - timetable.first_loss;
    let around_the_source = between(source, &[nodes, sink].concat());
    world.add_fault(partition(), around_the_source, timetable.first_loss, cut_ms)?;
    world.lose_every_host(mocks)?;
    // A sink that shares memory with the hosts has its outputs in spite of the partition.
    let waiting: Vec<u64> = waiting.into_iter().filter(|id| !has_output(world, *id)).collect();
    let restart = world.packets.len();
    world.run_until(timetable.source_is_back)?;
    let has_arrived = waiting.iter().any(|id| has_output(world, *id));
    let came_from_a_host = world.packets[restart..].iter().any(|packet| is_output(world, packet));
    Ok(has_arrived && came_from_a_host && !has_output(world, UNSENT))
}

fn processed_ids_survive(world: &mut World, timetable: &Timetable) -> Result<bool, String> {
    world.run_until(timetable.first_sending)?;
    let first_sending = world.packets.len();
    world.run_until(timetable.second_loss - LEAD_MS)?;
    let were_sent = world.packets[first_sending..].iter().any(|packet| is_output(world, packet));
    if !were_sent || !REPEATED.into_iter().all(|id| is_accepted(world, id) && has_output(world, id))
    {
        return Ok(false);
    }
    let slowest_ms =
        REPEATED.map(|id| latency_ms(world, timetable, id)).into_iter().max().flatten();
    world.lose_every_host(&[])?;
    let restart = world.packets.len();
    // Only the first response to an input counts, so the earlier ones make room.
    for id in REPEATED {
        world.log.lock().sent[id as usize] = None;
    }
    world.run_until(timetable.new_input)?;
    let sink = world.machines.len() as u16 - 1;
    let source = sink - 1;
    let since_restart = &world.packets[restart..];
    let were_repeated = REPEATED.into_iter().all(|id| is_accepted(world, id))
        && since_restart.iter().any(|packet| packet.from.0 == source && has_payload(packet));
    let reached_the_sink = since_restart.iter().any(|packet| {
        let is_contact = has_payload(packet) || packet.kind == PacketKind::Syn;
        is_contact && [packet.from.0, packet.to.0].contains(&sink)
    });
    if !were_repeated || reached_the_sink {
        return Ok(false);
    }
    // A service that takes longer now may only have started late, and then forwards everything.
    world.run_until(timetable.new_input + slowest_ms.unwrap_or(0) + MARGIN_MS)?;
    // A sink that subscribes late may tell the service where to go on.
    let mut since_restart = world.packets[restart..].iter();
    let subscribed =
        since_restart.any(|packet| packet.from.0 == sink && packet.kind == PacketKind::Syn);
    Ok(has_output(world, NEW) && !subscribed)
}

fn is_accepted(world: &World, input: u64) -> bool {
    matches!(world.log.lock().sent[input as usize], Some(Sent::Accepted { .. }))
}

fn has_output(world: &World, input: u64) -> bool {
    world.log.lock().outputs.iter().any(|output| output.input == input)
}

/// The time from the first sending of an input to its first output.
fn latency_ms(world: &World, timetable: &Timetable, input: u64) -> Option<u64> {
    let at = world.log.lock().outputs.iter().find(|output| output.input == input)?.at;
    Some(ms(at).saturating_sub(timetable.due(input)))
}

/// Whether a packet carries bytes from a host of the service to the sink, which is the last host.
fn is_output(world: &World, packet: &Packet) -> bool {
    usize::from(packet.from.0) < world.node_count()
        && usize::from(packet.to.0) == world.machines.len() - 1
        && has_payload(packet)
}
