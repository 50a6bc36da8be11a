//! The routes that outputs take through a dataflow, and the instances on each.

use aftermath_judge::outputs::Route;
use aftermath_systems::plan::Plan;
use aftermath_systems::protocol::StreamId;
use std::collections::BTreeMap;

/// Numbers routes from 0, in the order in which they first occur.
#[derive(Default)]
pub(super) struct RouteNumbers(BTreeMap<Route, usize>);

impl RouteNumbers {
    pub fn count(&self) -> usize {
        self.0.len()
    }

    /// Each route with its number.
    pub fn iter(&self) -> impl Iterator<Item = (Route, usize)> {
        self.0.iter().map(|(route, number)| (*route, *number))
    }

    pub fn number(&mut self, route: Route) -> usize {
        let next = self.0.len();
        *self.0.entry(route).or_insert(next)
    }
}

/// For each route by its number, the instances on it, from the sink back to the source.
pub(super) fn instances_on(plan: &Plan, routes: &RouteNumbers) -> Vec<Vec<usize>> {
    // For each stream, the instance that emits it and the stream from which that makes it.
    let mut origins: BTreeMap<StreamId, (usize, StreamId)> = BTreeMap::new();
    for (index, instance) in plan.instances.iter().enumerate() {
        for (input, output) in instance.streams.iter().chain(&instance.later_streams) {
            origins.insert(*output, (index, *input));
        }
    }
    let mut instances = vec![Vec::new(); routes.0.len()];
    for (route, number) in &routes.0 {
        let path = &mut instances[*number];
        path.push(usize::from(route.sink));
        let mut stream = StreamId(route.stream);
        while let Some(&(instance, input)) = origins.get(&stream) {
            path.push(instance);
            // The stream of a source is its own input.
            if input == stream {
                break;
            }
            stream = input;
        }
    }
    instances
}
