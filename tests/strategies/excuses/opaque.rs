//! A window of processing time that does not say which inputs its results contain, as a user may
//! write one. Only such an operator needs the excuses for arrival times.

use aftermath::operator::*;
use aftermath_systems::kinds::{ALL, Role};
use aftermath_systems::operators::TimeoutWindow;

#[derive(Clone)]
struct OpaqueWindow(TimeoutWindow);

pub fn kind() -> OperatorKind {
    let mut kind = *ALL.iter().find(|kind| kind.name == "timeout-window").expect("it is built in");
    kind.name = "opaque-window";
    kind.role = Role::Task(|options| {
        Box::new(OpaqueWindow(TimeoutWindow::new(options.duration("window").expect("a default"))))
    });
    kind
}

impl Operator for OpaqueWindow {
    fn apply(&mut self, now: Nanos, input: &Tuple, out: &mut Outputs) {
        self.0.apply(now, input, out);
    }

    fn wakes_at(&self) -> Option<Nanos> {
        self.0.wakes_at()
    }

    fn wake(&mut self, now: Nanos, out: &mut Outputs) {
        self.0.wake(now, out);
    }

    fn end(&mut self, out: &mut Outputs) {
        self.0.end(out);
    }

    fn state(&mut self) -> Vec<&mut dyn StatePart> {
        self.0.state()
    }

    fn class(&self) -> OperatorClass {
        self.0.class()
    }

    fn fans_out(&self) -> bool {
        self.0.fans_out()
    }

    fn digest(&self) -> u64 {
        self.0.digest()
    }
}
