//! Tells the user why a run is broken.
//!
//! | question | file |
//! |---|---|
//! | What does a difference mean for the inputs, and what is the remedy? | `causes` |
//! | Which calls concern a lost or duplicated row? | `diagram` |

pub mod causes;
pub mod diagram;
