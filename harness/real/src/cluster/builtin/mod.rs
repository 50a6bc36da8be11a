//! The programs that aftermath itself runs inside the hosts of a cluster: the client of an
//! application, and the helpers of servers that come from recipes.
//!
//! In virtual time, a socket belongs to the host of its process. So the controller cannot talk to a
//! server itself, and these run as processes of their own, like a user's scripts.
//!
//! | module | contents |
//! |---|---|
//! | `client` | sends inputs, reads outputs, and asks servers what they hold |
//! | `server` | the readiness probe and the set-up of a server, and the stand-in |
//! | `seeded` | reads an output that is large before the load |
//! | `requests` | what the controller asks of the client, and what it gets back |
//! | `description` | the file from which these programs learn about the cluster |

pub mod client;
pub mod description;
pub mod requests;
mod seeded;
pub mod server;
