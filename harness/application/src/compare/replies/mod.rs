//! Checks that the replies of a run fit a run without faults that explains its rows.
//!
//! Two guests who are both told that the one seat is theirs leave the same row as one who is. So each
//! reply that acknowledges an input is compared with the reply to that input in the reference run.
//!
//! | question | file |
//! |---|---|
//! | Which fields of a reply can be compared? | `shape` |
//! | Does it have the generated values of its rows? | `ties` |
//! | Does it have the right values otherwise? | `values` |
//! | Does it acknowledge its input at all? | `forms` |
//! | May a fault have cut it short? | `cut` |

mod cut;
pub mod forms;
mod shape;
mod ties;
mod values;

use super::comparison::{OutputDiff, RunComparison};
use super::copies::PossibleCopies;
use crate::expect::shape::OutputShape;
use crate::plan::ReferenceVariation;
use crate::rows::differences::MisplacedRow;
use crate::rows::state::{OutputState, RowSlot};
use aftermath_core::application::Row;
use aftermath_core::application::cells::{STATUS, graphql_error, has_graphql_data};
use aftermath_core::workload::Recorded;
use shape::{ReplyShape, replies_to};
use std::collections::BTreeSet;
use std::sync::Arc;
use ties::Field;

/// A reply that the reference run does not explain.
struct WrongReply {
    message: usize,
    /// The field that the scenario could ignore, if one is to blame.
    column: Option<String>,
    /// It follows "the reply to orders-3".
    text: String,
    /// The output whose row it should fit.
    output: Option<usize>,
    /// Why that may be no bug. It follows "but".
    doubt: Option<&'static str>,
}

/// The replies to one message, with all that they are compared with.
struct MessageReplies<'a> {
    check: &'a ReplyCheck<'a>,
    shape: &'a ReplyShape,
    message: usize,
    replies: Vec<Row>,
    /// The reply to its first delivery in the reference run.
    usual: Row,
    /// The end states of the judged run and of that reference run.
    observed: &'a OutputState,
    expected: &'a OutputState,
}

pub struct ReplyCheck<'a> {
    pub comparison: &'a RunComparison<'a>,
    pub shape: &'a OutputShape,
    /// The indices of the outputs that were explained together.
    pub group: &'a [usize],
    pub copies: &'a PossibleCopies,
    /// Whether those have neither a loss nor a duplicate that their guarantees allow.
    pub has_same_rows: bool,
}

impl ReplyCheck<'_> {
    /// Enters the first wrong reply into the results of the group, whose rows must be right, or else
    /// returns a doubt. `chosen` are the copies that have explained the rows, and `explains` says
    /// whether another state does so too.
    ///
    /// # Errors
    /// Returns why a reference run that it needs has no result.
    pub fn apply(
        &self,
        outputs: &mut [OutputDiff],
        chosen: &[u32],
        explains: impl Fn(&OutputState) -> bool,
    ) -> Result<Option<String>, String> {
        let RunComparison { application, expectation, run, .. } = self.comparison;
        if run.application.replies.is_empty() {
            return Ok(None);
        }
        let inputs = 0..application.inputs.len();
        let mut shapes =
            Vec::from_iter(inputs.filter_map(|it| ReplyShape::of(application, it, expectation)));
        if self.shape.has_row_numbers() {
            let reversed = (self.comparison.references)(&ReferenceVariation::Reversed)?;
            for shape in &mut shapes {
                ties::mask_row_numbers(shape, self.shape, [&expectation.plain, &reversed]);
            }
        }
        let mut wrong = self.first_wrong(&shapes, chosen)?;
        // A doubtful input may have had an effect that only later replies show.
        for copies in [self.copies.most(), self.copies.fewest()] {
            if wrong.is_some()
                && copies != chosen
                && explains(&self.shape.state_of(&*self.comparison.with_copies(&copies)?))
                && self.first_wrong(&shapes, &copies)?.is_none()
            {
                wrong = None;
            }
        }
        let Some(WrongReply { message, column, text, output, doubt }) = wrong else {
            return Ok(None);
        };
        let message = &application.messages[message];
        let text = format!("the reply to {} {text}", message.id);
        let input = &application.inputs[message.input].name;
        let ignored = column.as_deref().unwrap_or("*");
        let line = format!("`ignore_reply = [{ignored:?}]` in [inputs.{input}]");
        if let Some(why) = doubt {
            let remedy = match why {
                cut::DOUBT => cut::REMEDY.to_string(),
                _ => format!("if that is right, write {line}"),
            };
            return Ok(Some(format!("{text}, but {why}; {remedy}")));
        }
        let what = column.map_or(String::new(), |column| format!("{column} in "));
        let remedy = format!("if {what}a reply may differ after a fault, write {line}");
        let place = self.group.iter().position(|number| Some(*number) == output).unwrap_or(0);
        outputs[place].differences.misplaced = Some(MisplacedRow { text, remedy });
        Ok(None)
    }

    /// The first reply that the run with these copies does not explain, and a certain one if there is
    /// any.
    fn first_wrong(
        &self,
        shapes: &[ReplyShape],
        copies: &[u32],
    ) -> Result<Option<WrongReply>, String> {
        let RunComparison { run, expectation, .. } = self.comparison;
        let right = self.comparison.with_copies(copies)?;
        let runs = [*run, &right, &expectation.plain, &expectation.shifted];
        let [observed, expected, plain, shifted] = &runs.map(|run| self.shape.state_of(run));
        let mut all = Vec::from_iter(self.wrongly_accepted(&right)?);
        for shape in shapes {
            // Two serial ids may be equal by chance, but not in both of these runs.
            let steady =
                &ties::places(shape, runs[2], plain) & &ties::places(shape, runs[3], shifted);
            for message in shape.messages.iter().copied() {
                let Some(usual) = replies_to(&right, message).into_iter().next() else { continue };
                let replies = replies_to(run, message);
                let own = MessageReplies {
                    check: self,
                    shape,
                    message,
                    replies,
                    usual,
                    observed,
                    expected,
                };
                let mut found = own.wrong(&steady)?;
                let cut = cut::places(run, &right, message);
                if !cut.is_empty() {
                    found.iter_mut().for_each(|wrong| wrong.doubt = Some(cut::DOUBT));
                    let whole = own.replies.iter().enumerate().filter(|(at, _)| !cut.contains(at));
                    let replies = whole.map(|(_, reply)| reply.clone()).collect();
                    all.extend(MessageReplies { replies, ..own }.wrong(&steady)?);
                }
                all.extend(found);
            }
        }
        Ok(all.into_iter().min_by_key(|wrong| wrong.doubt.is_some()))
    }

    /// Whether the group has the outputs that must agree with the inputs, or else is the first. An
    /// independent output may be explained by other copies, which says nothing about the replies.
    fn is_leading(&self) -> bool {
        let outputs = self.comparison.outputs();
        let with_rows = (0..outputs.len()).filter(|number| !outputs[*number].must_be_empty());
        let first = with_rows.min_by_key(|number| outputs[*number].is_independent);
        first.is_some_and(|number| self.group.contains(&number))
    }

    /// The first request that was accepted, although the run `right` refuses it, and no run without faults
    /// accepts a copy. Two inputs that overlap are checked for each of their orders instead.
    fn wrongly_accepted(&self, right: &Recorded) -> Result<Option<WrongReply>, String> {
        let RunComparison { application, run, expectation, with_unknown_form, .. } =
            self.comparison;
        let has_rivals = run.application.overlaps.iter().any(|pair| pair.held != pair.rival);
        if !self.is_leading() || has_rivals {
            return Ok(None);
        }
        for &message in run.application.replies.keys().filter(|it| accepts(run, **it)) {
            let ignored = &application.inputs[application.messages[message].input].ignored_in_reply;
            // The run `right` may lack a message whose reply has an unknown form.
            let has_unknown_form = with_unknown_form.contains(&message);
            let ignores = |name: &str| ignored.iter().any(|field| field == name);
            let refuses = |reference: &Recorded| {
                let replies = reference.application.replies.get(&message);
                let has_errors = replies
                    .is_some_and(|it| graphql_error(&it[0]).is_some() && !has_graphql_data(&it[0]));
                reference.application.sent[message].is_rejected
                    || (has_errors && !ignores("errors"))
            };
            let is_refused = refuses(right) || (has_unknown_form && refuses(&expectation.plain));
            if !is_refused || ignores("*") {
                continue;
            }
            if run.application.sent[message].attempts() > 1
                && accepts(&*self.comparison.with_copies(&self.copies.most())?, message)
            {
                continue;
            }
            let is_pending = |reply: &Row| reply.get(STATUS).is_some_and(|status| status == "202");
            let may_wait_for_copy = run.application.overlaps.iter().any(|it| it.held == message)
                && run.application.replies[&message].iter().all(is_pending);
            return Ok(Some(WrongReply {
                message,
                column: None,
                text: "accepts it, although a run without faults refuses it".to_string(),
                output: None,
                doubt: if has_unknown_form {
                    Some(forms::DOUBT)
                } else if may_wait_for_copy {
                    Some("its status 202 may only say that the other copy is in progress")
                } else {
                    self.doubt_about_any_value()
                },
            }));
        }
        Ok(None)
    }

    /// Why any value of any reply may differ in this run without a bug.
    fn doubt_about_any_value(&self) -> Option<&'static str> {
        let RunComparison { run, has_known_order, works_in_background, late, .. } =
            *self.comparison;
        let sent = &run.application.sent;
        let is_reordered = (late.is_empty() && sent.iter().any(|sent| sent.is_late))
            || (!run.application.overlaps.is_empty() && !has_known_order);
        if works_in_background {
            Some("the application also works between requests, so that may only be late")
        } else if is_reordered {
            Some("the inputs may have been handled in another order")
        } else if !self.has_same_rows {
            Some("that may follow from a loss or a duplicate that the guarantees allow")
        } else {
            self.doubt_about_redeliveries()
        }
    }

    fn doubt_about_redeliveries(&self) -> Option<&'static str> {
        let mut sent = self.comparison.run.application.sent.iter();
        sent.any(|sent| sent.redelivered > 0).then_some("a redelivery may have come in between")
    }
}

/// Whether a run has acknowledged a copy of a message without the `errors` of GraphQL.
fn accepts(run: &Recorded, message: usize) -> bool {
    let mut replies = run.application.replies.get(&message).into_iter().flatten();
    replies.any(|reply| graphql_error(reply).is_none())
}

impl MessageReplies<'_> {
    /// All that is wrong with these replies. Ties are checked between the `steady` places.
    fn wrong(&self, steady: &BTreeSet<(Field, RowSlot)>) -> Result<Vec<WrongReply>, String> {
        let mut found = Vec::from_iter(self.broken_tie(steady)?);
        if self.check.is_leading() {
            found.extend(self.wrong_values()?);
        }
        Ok(found)
    }

    /// The run in which each message is sent as often as it was in the judged one; `None` if this
    /// message was sent only once.
    fn repeating_run(&self) -> Result<Option<Arc<Recorded>>, String> {
        let most = self.check.copies.most();
        (most[self.message] > 1).then(|| self.check.comparison.with_copies(&most)).transpose()
    }
}
