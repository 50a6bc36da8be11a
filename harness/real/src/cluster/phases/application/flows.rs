//! Sends the requests of flows as a browser would: after their login, with their cookies, and with
//! the values from earlier replies.
//!
//! | an earlier request of the flow | this request is |
//! |---|---|
//! | was acknowledged | sent |
//! | was refused after an attempt that may have worked | sent, since that may mean "already done" |
//! | is left out of a reference run | sent, which shows what that one alone changes |
//! | had any other outcome | not sent, unless that one [succeeds later](super::refusals) |
//!
//! In no case is a request sent without a value that it needs.

use super::ask::ask_sender;
use super::progress::Progress;
use crate::cluster::builtin::requests::{Delivery, Request};
use crate::error::{Error, Result};
use aftermath_connectors::{Cookie, Known, Reply};
use aftermath_core::application::{Destination, Message, is_login_page, page};

const UNAUTHORIZED: u16 = 401;
const FORBIDDEN: u16 = 403;

/// Whether a message can be sent now. One that is in no flow always can.
pub fn is_open(progress: &Progress, message: usize) -> Result<bool> {
    let Progress { run, application, plan, .. } = progress;
    let Some(part) = &application.messages[message].flow else { return Ok(true) };
    let mut are_all_acknowledged = true;
    for earlier in application.earlier_in_flow(message) {
        let sent = run.recorded.lock().application.sent[earlier].clone();
        if sent.acknowledged_ns.is_some() {
            continue;
        }
        are_all_acknowledged = false;
        let may_be_done = sent.is_rejected && sent.unknown > 0 && !plan.rejected.contains(&earlier);
        let is_left_out = plan.is_reference && sent.attempts() == 0;
        if !may_be_done && !is_left_out {
            return Ok(false);
        }
    }
    // The first attempt makes the login for a node that has started late.
    if part.login.is_some_and(|login| !progress.sessions.lock().logins.contains_key(&login)) {
        return Ok(true);
    }
    let Err(why) = complete(progress, message) else { return Ok(true) };
    if are_all_acknowledged && plan.is_reference {
        return Err(Error::Setup(format!(
            "the request {} cannot be sent in a run without faults: {why}\n  Correct its placeholder \
             in [inputs.{}].{}",
            application.messages[message].id,
            application.inputs[application.messages[message].input].name,
            progress.log_endings(&[])
        )));
    }
    if are_all_acknowledged {
        run.recorded.lock().application.sent[message].error = Some(why);
    }
    Ok(false)
}

fn complete(progress: &Progress, message: usize) -> Result<Message, String> {
    let own = &progress.application.messages[message];
    let sessions = progress.sessions.lock();
    let login = own.flow.as_ref().and_then(|part| sessions.logins.get(&part.login?));
    let earlier = progress.application.earlier_in_flow(message);
    let replies = earlier.iter().map(|message| sessions.replies.get(message)).collect();
    Known { login, replies }.complete(own)
}

/// The first or the spare program of the client that sends the inputs.
pub struct Browser<'a> {
    pub progress: &'a Progress,
    pub is_spare: bool,
}

impl Browser<'_> {
    /// Makes a login before the load.
    pub fn log_in_first(&self, login: usize) -> Result<()> {
        let Some(why) = self.log_in(login)?.error_mut().cloned() else { return Ok(()) };
        Err(Error::Setup(format!(
            "{why}\n  Correct `login` in [inputs], and let the application or a `schema` create its \
             user.{}",
            self.progress.log_endings(&[])
        )))
    }

    /// Sends a request of a flow once. If the application has forgotten the session, as one in memory
    /// is after a crash, the request has had no effect, and follows a new login.
    pub fn send(&self, message: usize, is_redelivery: bool) -> Result<(Delivery, Reply)> {
        let progress = self.progress;
        let part = progress.application.messages[message].flow.as_ref();
        let Some(login) = part.and_then(|part| part.login) else {
            return self.request(message, is_redelivery);
        };
        let has_session = progress.sessions.lock().logins.contains_key(&login);
        if has_session {
            let (delivery, reply) = self.request(message, is_redelivery)?;
            if !self.asks_for_login(message, &reply) {
                return Ok((delivery, reply));
            }
        }
        progress.run.recorded.lock().application.has_repeated_login |= has_session;
        match self.log_in(login)? {
            Delivery::Acknowledged => {}
            // Whatever has become of the login, the request itself was not sent.
            Delivery::Unknown(why) => return Ok((Delivery::NotDelivered(why), Reply::default())),
            failure => return Ok((failure, Reply::default())),
        }
        let (mut delivery, reply) = self.request(message, is_redelivery)?;
        if let Some(why) = delivery.error_mut().filter(|_| self.asks_for_login(message, &reply)) {
            *why += ", also right after a new `login`, whose user or password may be wrong";
        } else if has_session {
            progress.run.note("the application forgot a login, which was made again".to_string());
        }
        Ok((delivery, reply))
    }

    fn request(&self, message: usize, is_redelivery: bool) -> Result<(Delivery, Reply)> {
        let progress = self.progress;
        let (delivery, reply) = match complete(progress, message) {
            Ok(request) => self.exchange(request)?,
            Err(why) => return Ok((Delivery::Rejected(why), Reply::default())),
        };
        let delivery = progress.interpret(message, delivery, &reply.row);
        if self.leads_to_login(message, &reply) {
            let why = format!("HTTP status {}, which leads to the login page", reply.status);
            return Ok((Delivery::Rejected(why), reply));
        }
        // The flow goes on from the last copy that was acknowledged, as it does after a resend.
        if delivery == Delivery::Acknowledged && !is_redelivery {
            self.hide_renewed_cookies(message, &reply);
            progress.sessions.lock().replies.entry(message).or_default().add(reply.clone());
        }
        Ok((delivery, reply))
    }

    fn exchange(&self, request: Message) -> Result<(Delivery, Reply)> {
        let request = Request::Exchange(Box::new(request));
        let answer = ask_sender(self.progress.run, self.is_spare, request)?;
        Ok(answer.unwrap_or_else(|why| (Delivery::Unknown(why), Reply::default())))
    }

    /// Makes a login, whose session replaces any earlier one.
    pub fn log_in(&self, login: usize) -> Result<Delivery> {
        let Progress { run, application, .. } = self.progress;
        let mut replies: Vec<Reply> = Vec::new();
        for request in &application.logins[login].requests {
            let known = Known { login: None, replies: replies.iter().map(Some).collect() };
            let (mut delivery, reply) = match known.complete(request) {
                Ok(request) => self.exchange(request)?,
                Err(why) => (Delivery::Rejected(why), Reply::default()),
            };
            run.tokens.add_issued(application, login, &reply);
            if let Some(why) = delivery.error_mut() {
                *why = format!("request {} of the login failed: {why}", replies.len() + 1);
                return Ok(delivery);
            }
            replies.push(reply);
        }
        let mut session = Reply::default();
        for reply in replies {
            session.add(reply);
        }
        let mut sessions = self.progress.sessions.lock();
        // A flow must not go on with what it has kept of the old session.
        for (message, reply) in &mut sessions.replies {
            if self.login_of(*message) == Some(login) {
                reply
                    .cookies
                    .retain(|kept| !session.cookies.iter().any(|new| new.has_same_place(kept)));
            }
        }
        sessions.logins.insert(login, session);
        Ok(Delivery::Acknowledged)
    }

    fn login_of(&self, message: usize) -> Option<usize> {
        self.progress.application.messages[message].flow.as_ref()?.login
    }

    /// A reply may give a cookie of the login a new value, which is as secret as the old one.
    fn hide_renewed_cookies(&self, message: usize, reply: &Reply) {
        let Progress { run, application, sessions, .. } = self.progress;
        let Some(login) = self.login_of(message) else { return };
        let mut cookies = reply.cookies.clone();
        cookies.retain(|cookie| {
            sessions.lock().logins[&login].cookies.iter().any(|first| first.name == cookie.name)
        });
        run.tokens.add_issued(application, login, &Reply { cookies, ..Reply::default() });
    }

    fn asks_for_login(&self, message: usize, reply: &Reply) -> bool {
        let plan = self.progress.plan;
        // Some frameworks say 403 for a missing session. Without a fault, it means what it says,
        // unless another flow has ended the session.
        let is_unusual = (!plan.is_reference && !plan.rejected.contains(&message))
            || self.has_other_flow_renewed_session(message);
        reply.status == UNAUTHORIZED
            || (reply.status == FORBIDDEN && is_unusual)
            || self.leads_to_login(message, reply)
    }

    fn has_other_flow_renewed_session(&self, message: usize) -> bool {
        let Progress { application, sessions, .. } = self.progress;
        let login = self.login_of(message);
        let sessions = sessions.lock();
        let Some(session) = login.and_then(|login| sessions.logins.get(&login)) else {
            return false;
        };
        let is_renewed = |cookie: &Cookie| {
            session
                .cookies
                .iter()
                .any(|first| first.has_same_place(cookie) && first.value != cookie.value)
        };
        sessions.replies.iter().any(|(other, reply)| {
            self.login_of(*other) == login
                && !application.is_same_flow(*other, message)
                && reply.cookies.iter().any(is_renewed)
        })
    }

    /// Whether a reply redirects to the login page. Any other redirect acknowledges a form.
    fn leads_to_login(&self, message: usize, reply: &Reply) -> bool {
        let (Some(login), Some(location), 300..400) =
            (self.login_of(message), &reply.location, reply.status)
        else {
            return false;
        };
        let target = page(location);
        let mut own = self.requests_until_password(login).iter();
        is_login_page(location)
            || (!target.is_empty() && own.any(|request| page(&request.path) == target))
    }

    /// The requests of a login without the pages that it reads afterwards, which need the session.
    fn requests_until_password(&self, login: usize) -> &[Message] {
        let application = self.progress.application;
        let requests = &application.logins[login].requests;
        let is_get = |request: &Message| {
            let destination = &application.inputs[request.input].destination;
            matches!(destination, Destination::Http { method, .. } if method == "GET")
        };
        let last = requests.iter().rposition(|request| !is_get(request));
        last.map_or(requests, |last| &requests[..=last])
    }
}
