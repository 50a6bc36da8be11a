//! The stand-in for a mail server.
//!
//! | module | contents |
//! |---|---|
//! | `stand_in` | the server |
//! | `mails` | the file of the mails that it has accepted, and outputs that are read from it |
//! | `mime` | turns a mail into columns |

pub mod mails;
mod mime;
pub mod stand_in;
