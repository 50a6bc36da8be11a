//! HTTP/1.1, without proxies. Only the stand-in speaks TLS.
//!
//! | module | contents |
//! |---|---|
//! | `wire` | reads the head and the body of a request or a response |
//! | `client` | inputs that are requests, and outputs that are read with `GET` |
//! | `reply` | the fields and cookies of a response, for the later requests of a flow |
//! | `blanks` | completes such a request with them |
//! | `pages` | turns the responses of an output into rows |
//! | `stand_in` | the server that stands in for a third party's API |
//! | `multipart` | the fields of a call that uploads a form |
//! | `keys` | the idempotency keys that this server knows |
//! | `errors` | the errors that it is told to give, and those that it has given for a key |
//! | `calls` | the file of that server's calls, and outputs that are read from it |

pub mod blanks;
pub mod calls;
pub mod client;
pub mod errors;
mod keys;
mod multipart;
mod pages;
mod reply;
pub mod stand_in;
mod wire;
