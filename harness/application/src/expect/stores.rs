//! What the inputs of an application change in its stores, whether or not an output reads those.
//!
//! Only runs decide that, and neither the name nor the size of a store does.

use aftermath_core::application::{Channel, Observation, Row, Source, Store};
use std::collections::{BTreeMap, BTreeSet};

/// One store at several times or in several runs, in each of which it may be missing.
type Versions<'a, const N: usize> = [Option<&'a Store>; N];

/// The versions of each store that is in one of these lists, in the order of their first appearance.
fn versions<const N: usize>(lists: [&[Store]; N]) -> Vec<(&Store, Versions<'_, N>)> {
    let mut all: Vec<(&Store, Versions<N>)> = Vec::new();
    let mut places: BTreeMap<(&str, &str), Vec<usize>> = BTreeMap::new();
    for (nth, list) in lists.into_iter().enumerate() {
        for store in list {
            let namesakes = places.entry((&store.on, &store.name)).or_default();
            let known = namesakes.iter().copied().find(|it| all[*it].0.source == store.source);
            let place = known.unwrap_or_else(|| {
                namesakes.push(all.len());
                all.push((store, [None; N]));
                all.len() - 1
            });
            all[place].1[nth] = Some(store);
        }
    }
    all
}

fn size_of(store: Option<&Store>) -> u64 {
    store.map_or(0, |store| store.size)
}

/// The columns in which two versions of a store differ. `None` stands for the number of its rows.
fn changes<'a>(versions: Versions<'a, 2>) -> BTreeSet<Option<&'a String>> {
    let [one, other] = versions;
    let digest = |store: Option<&'a Store>, column| store.and_then(|it| it.digests.get(column));
    let columns = versions.into_iter().flatten().flat_map(|store| store.digests.keys());
    let differing = columns.filter(|column| digest(one, *column) != digest(other, *column));
    differing.map(Some).chain((size_of(one) != size_of(other)).then_some(None)).collect()
}

/// Whether a store cannot be read, and no digest shows whether it has changed.
pub fn is_opaque(store: &Store) -> bool {
    store.error.is_some() && (store.digests.is_empty() || !matches!(store.source, Source::Files(_)))
}

/// The stores that the inputs have changed in a run. `idle` has lasted as long, and had no inputs.
pub fn changed_by_inputs<'a>(run: &'a Observation, idle: &'a Observation) -> Vec<&'a Store> {
    let all = versions([&run.stores, &run.stores_before, &idle.stores, &idle.stores_before]);
    let is_changed = |(store, [after, before, idle_after, idle_before]): &(&Store, Versions<4>)| {
        let own = changes([*before, *after]);
        let by_itself = changes([*idle_before, *idle_after]);
        // Ids are left out only if they, too, change without any input.
        let rough = |it: Option<&Store>| it.map_or([0; 2], |it| it.rough_digests);
        let nth = usize::from(rough(*idle_before)[0] != rough(*idle_after)[0]);
        let has_other_rows = size_of(*after) != size_of(*idle_after)
            || rough(*after)[nth] != rough(*idle_after)[nth];
        let is_changed = !own.is_subset(&by_itself) || (!by_itself.is_empty() && has_other_rows);
        if !is_changed && !own.is_empty() {
            tracing::debug!(target: "aftermath", "{} changes only by itself", describe(store));
        }
        is_changed
    };
    all.into_iter().filter(is_changed).map(|(store, _)| store).collect()
}

/// The stores of the plain reference run that are others in a run that lacks some inputs. What also
/// differs in the shifted run says nothing.
pub fn depending_on_inputs<'a>(
    plain: &'a Observation,
    shifted: &'a Observation,
    without: &'a Observation,
) -> Vec<&'a Store> {
    let depends = |(_, [plain, shifted, without]): &(&Store, Versions<3>)| {
        let size = size_of(*plain);
        let noise = changes([*plain, *shifted]);
        size.abs_diff(size_of(*without)) > size.abs_diff(size_of(*shifted))
            || changes([*plain, *without]).difference(&noise).any(Option::is_some)
    };
    let all = versions([&plain.stores, &shifted.stores, &without.stores]);
    all.into_iter().filter(depends).map(|(store, _)| store).collect()
}

/// Whether a store has the id of each input, and beside that only constants and generated values. The
/// arguments after it are its versions in the other runs of [`depending_on_inputs`].
pub fn has_only_ids(ids: &[&String], plain: &Store, [shifted, without]: Versions<2>) -> bool {
    let rows = Vec::from_iter(ids.iter().map(|id| Row::from([(String::new(), String::clone(id))])));
    let of_ids = Store::of_rows("", plain.source.clone(), &rows).digests.into_values().next();
    let noise = changes([Some(plain), shifted]);
    // A digest is a sum over the rows.
    let is_constant = |column: &String, digest: u64| {
        without.filter(|it| it.size < plain.size).is_some_and(|it| {
            it.digests.get(column).map(|own| own.wrapping_mul(plain.size))
                == Some(digest.wrapping_mul(it.size))
        })
    };
    let telling = plain.digests.iter().filter(|(column, digest)| {
        !noise.contains(&Some(*column)) && !is_constant(column, **digest)
    });
    telling.map(|(_, digest)| *digest).eq(of_ids)
}

/// "the table `orders` of db", "the calls `POST /mails` to mail".
pub fn describe(store: &Store) -> String {
    let Store { name, on, .. } = store;
    let kind = match &store.source {
        Source::Sqlite { file, .. } => return format!("the table `{name}` in {file}"),
        Source::Files(_) if name.contains('*') => return format!("the files `{name}`"),
        Source::Files(_) => return format!("the file `{name}`"),
        Source::Calls(_) => return format!("the calls `{name}` to {on}"),
        Source::Mails(_) => return format!("the mails at {on}"),
        Source::Channel(Channel::Topic(_)) => "topic",
        Source::Channel(Channel::Stream(_)) => "stream",
        Source::Channel(Channel::List(_)) => "list",
        Source::Channel(Channel::Queue(_)) => "queue",
        Source::Keys(_) => "keys",
        Source::Sql(_) | Source::Command(_) | Source::Http { .. } => "table",
    };
    format!("the {kind} `{name}` of {on}")
}

/// The tables, streams and calls that a run has changed, and that no output names.
pub fn unwatched(run: &Observation) -> Vec<String> {
    let mut all = versions([&run.stores, &run.stores_before]);
    all.retain(|(store, versions)| {
        let is_file = matches!(store.source, Source::Files(_));
        store.readers.is_empty() && !store.is_transit && !is_file && !changes(*versions).is_empty()
    });
    all.into_iter().map(|(store, _)| describe(store)).collect()
}
