//! Services whose state lives in the test, where no fault can reach it.
