//! Lets the program show the progress of a long read. Like a logger it is set for the whole process,
//! since data is also read deep within the parsing of a scenario.

use std::cell::RefCell;
use std::rc::Rc;
use std::sync::OnceLock;

/// Gets the name of a file or folder and its size, if that is known. What it returns gets the
/// number of bytes of each read, and is dropped at the end.
pub type Watcher = fn(&str, Option<u64>) -> Box<dyn FnMut(u64)>;

static WATCHER: OnceLock<Watcher> = OnceLock::new();

/// Sets the watcher, unless there is one.
pub fn watch(watcher: Watcher) {
    WATCHER.get_or_init(|| watcher);
}

type Count = RefCell<Box<dyn FnMut(u64)>>;

/// The progress of one file or folder.
#[derive(Clone)]
pub(super) struct Progress(Option<Rc<Count>>);

impl Progress {
    pub fn start(name: &str, size: Option<u64>) -> Progress {
        Progress(WATCHER.get().map(|watcher| Rc::new(RefCell::new(watcher(name, size)))))
    }

    pub fn add(&self, bytes: u64) {
        self.0.iter().for_each(|count| count.borrow_mut()(bytes));
    }
}
