//! Files through the facade, within runs.

mod faults;
mod linux;
mod timing;
