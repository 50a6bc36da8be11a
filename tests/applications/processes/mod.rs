//! Applications that run as real processes, and need only Python.
//!
//! | module | contents |
//! |---|---|
//! | `project` | a user's folder, in which the tests run the program |
//! | `template` | the shop of `aftermath init app`, and its sweep from pytest and the GitHub Action |
//! | `consumer` | redeliveries, downtime, the order of starts, and secrets |
//! | `races` | requests that overlap |
//! | `production` | calls that fail, deploys, late steps, and slow or dead programs |
//! | `long_faults` | outages, restarts of servers, and work that is given up |
//! | `recoveries` | recoveries and timers that a sweep must not miss |
//! | `schedulers` | periodic jobs |
//! | `refusals` | inputs that are refused after a crash |
//! | `resends` | how long a run waits for a total that a resent input may have changed |
//! | `flows` | inputs with a login and several requests, and those that append to a file |
//! | `third_parties` | stand-ins with real names, over TLS and for mail |
//! | `polls` | outputs that change by a timer or with the date |
//! | `packed` | outputs in gzip files, whole and torn |
//! | `sizes` | files that are too large to be compared |
//! | `unwatched` | outputs that miss data, and discovered ones |
//! | `ledger` | bugs that show only in a discovered output or in a reply |
//! | `redirects` | requests that are redirected, with and without doing their work |
//! | `recipe` | the cache of a recipe's data |
//! | `migrations` | tasks that run once, unless a copy of the disks cannot replace them |
//! | `images/` | nodes and servers from container images, and their cache |
//! | `mistakes` | the errors for an application that cannot be judged |
//! | `machine` | the errors on a machine that cannot sweep |
//! | `isolation` | a run leaves the machine's files and sockets alone |
//! | `layer` | data in `$HOME` or beside the code takes faults, and is discovered |
//! | `merging` | equal faults at reads, which share one run |
//! | `resuming` | sweeps that are cut short, and go on unless the program has changed |
//! | `skipping` | runs that skip the start of the programs |
//! | `known_findings` | the baseline of a sweep |
//! | `archives` | what the archive of a finding leaves out |
//! | `source_lines` | the lines of code in a finding, for each runtime |
//! | `saved_runs` | real runs that are saved, and judged again without processes |
//! | `orders` | the four designs of `scenarios/applications/orders` |

mod archives;
mod consumer;
mod flows;
mod images;
mod isolation;
mod known_findings;
mod layer;
mod ledger;
mod long_faults;
mod machine;
mod merging;
mod migrations;
mod mistakes;
mod orders;
mod packed;
mod polls;
mod production;
mod project;
mod races;
mod recipe;
mod recoveries;
mod recovery_times;
mod redirects;
mod refusals;
mod resends;
mod resuming;
#[cfg(feature = "saved-runs")]
mod saved_runs;
mod schedulers;
mod sizes;
mod skipping;
mod source_lines;
mod template;
mod third_parties;
mod unwatched;
mod uploads;
