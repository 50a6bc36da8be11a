//! The models of high-availability systems: exploration finds their unsafe settings and known bugs.

mod artemis;
mod opc_ua;
mod seamless;
mod tikv;
