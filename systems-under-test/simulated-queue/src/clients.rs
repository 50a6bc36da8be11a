//! The producer and the consumer. They work as those of real queues do: see `harness/real`.

use crate::protocol::{Client, Message, Placed, Request};
use crate::sink::Write;
use aftermath_core::claims::Claims;
use aftermath_service::{Input, Inputs};
use std::convert::Infallible;
use std::io;
use std::time::Duration;
use tokio::time::{Instant, sleep, timeout_at};

/// The producer collects messages for so long and sends them together.
const LINGER: Duration = Duration::from_millis(40);
/// The consumer takes so many messages at once.
const BATCH: usize = 16;
/// Stands for the work on a message.
const WORK: Duration = Duration::from_millis(1);
const RETRY: Duration = Duration::from_millis(20);

/// Sends all inputs.
pub async fn produce(mut inputs: Inputs, claim: Claims) -> io::Result<()> {
    let mut queue = None;
    while let Some(first) = inputs.next().await {
        let mut batch = vec![first];
        let leaves = Instant::now() + LINGER;
        while let Ok(Some(input)) = timeout_at(leaves, inputs.next()).await {
            batch.push(input);
        }
        let sent = hand_over(&mut queue, &batch, claim).await;
        for input in batch {
            match &sent {
                Ok(()) => inputs.answers.accepted(input.id),
                Err(why) => inputs.answers.refused(input.id, why),
            }
        }
    }
    Ok(())
}

/// Sends messages until the queue has confirmed them; only once if nothing may be repeated.
async fn hand_over(queue: &mut Option<Client>, batch: &[Input], claim: Claims) -> io::Result<()> {
    let message = |input: &Input| Message { id: input.id, value: input.value.clone() };
    let request = Request::Publish(batch.iter().map(message).collect());
    loop {
        if let Some(open) = queue {
            let Err(error) = open.ask::<bool>(&request).await else { return Ok(()) };
            *queue = None;
            if claim == Claims::AtMostOnce {
                return Err(error);
            }
        }
        match Client::connect("engine").await {
            Ok(open) => *queue = Some(open),
            Err(_) => sleep(RETRY).await,
        }
    }
}

/// Takes messages, works on each, and writes an output, for ever.
pub async fn consume(claim: Claims) -> io::Result<()> {
    loop {
        // After an error it connects again.
        let Err(_) = consume_until_error(claim).await;
        sleep(RETRY).await;
    }
}

async fn consume_until_error(claim: Claims) -> io::Result<Infallible> {
    let mut queue = Client::connect("engine").await?;
    let mut sink = Client::connect("sink").await?;
    loop {
        let batch: Vec<Placed> = queue.ask(&Request::Take(BATCH)).await?;
        if batch.is_empty() {
            continue;
        }
        let acknowledge = Request::Acknowledge(batch.iter().map(|message| message.place).collect());
        let mut are_ours = vec![true; batch.len()];
        if claim == Claims::AtMostOnce {
            // Another consumer may have got a message that this one has had for too long.
            are_ours = queue.ask(&acknowledge).await?;
        }
        let ours = batch.into_iter().zip(are_ours).filter(|(_, is_ours)| *is_ours);
        let mut written = 0;
        for (Placed { message, .. }, _) in ours {
            sleep(WORK).await;
            sink.tell(&Write { message, once: claim == Claims::ExactlyOnce }).await?;
            written += 1;
        }
        for _ in 0..written {
            sink.hear::<bool>().await?;
        }
        if claim != Claims::AtMostOnce {
            queue.ask::<Vec<bool>>(&acknowledge).await?;
        }
    }
}
