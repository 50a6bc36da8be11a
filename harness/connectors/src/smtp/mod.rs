//! The stand-in for a mail server.
//!
//! | module | contents |
//! |---|---|
//! | `stand_in` | the server |
//! | `mails` | the file of the mails that it has accepted, and outputs that are read from it |
//! | `mime` | turns a mail into columns |
//! | `encodings` | decodes the bodies and the headers of a mail |

mod encodings;
pub mod mails;
mod mime;
pub mod stand_in;
