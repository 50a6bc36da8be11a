//! The inputs of NEXMark: people, auctions and bids from the generator of the crate `nexmark`.
//!
//! An event is a function of its id and of the settings below, so the seed chooses only the first
//! id. The settings are the generator's defaults written out, because its `Default` reads the wall
//! clock.
//!
//! The generator computes prices with floats, and two good platforms differ in one price of 7,000.
//! So an event keeps three digits of its price and no other float. The generator also draws with
//! `SmallRng`, which may change between versions. So the crate's version is pinned, and a test
//! holds hashes of a thousand events.

use aftermath_core::seed::Seed;
use aftermath_systems::nexmark::{Event, Price, STATES};
use aftermath_systems::protocol::{Payload, Symbol};
use nexmark::EventGenerator;
use nexmark::config::{NexmarkConfig, RateShape};
use nexmark::event::Event as Generated;
use std::collections::BTreeMap;

/// Of every 50 events one is a person, three are auctions and the others bids.
const PROPORTIONS: [usize; 3] = [1, 3, 46];
/// The generator changes its hot seller every hundred people. A stream begins with such a hundred,
/// so its first hot seller registers in it.
const HUNDRED_PEOPLE: u64 = 100 * 50;
/// A price below this many cents keeps all digits, another one three.
const EXACT_BELOW_CENTS: i64 = 1_000;
/// The seed chooses the first hundred from so many.
const HUNDREDS: u64 = 1_000;

/// The payloads of `count` events, and the texts of their symbols.
pub(super) fn events(seed: Seed, count: u64) -> (Vec<Payload>, Vec<String>) {
    let first_event_id = HUNDRED_PEOPLE * seed.stream("workload").below(HUNDREDS);
    let mut texts = Texts::new();
    let generator = EventGenerator::new(settings(first_event_id));
    let events = generator.take(usize::try_from(count).expect("they fit into memory"));
    (events.map(|event| texts.kept(event).payload()).collect(), texts.list)
}

/// The settings of rates and sizes have no effect on the parts of an event that we keep.
fn settings(first_event_id: u64) -> NexmarkConfig {
    let words = |text: &str| text.split(',').map(String::from).collect();
    let [person_proportion, auction_proportion, bid_proportion] = PROPORTIONS;
    NexmarkConfig {
        active_people: 1_000,
        in_flight_auctions: 100,
        out_of_order_group_size: 1,
        avg_person_byte_size: 200,
        avg_auction_byte_size: 500,
        avg_bid_byte_size: 100,
        hot_seller_ratio: 4,
        hot_auction_ratio: 2,
        hot_bidder_ratio: 4,
        hot_channel_ratio: 2,
        first_event_id: usize::try_from(first_event_id).expect("it is a small number"),
        first_event_number: 0,
        num_categories: 5,
        auction_id_lead: 10,
        person_proportion,
        auction_proportion,
        bid_proportion,
        first_auction_id: 1_000,
        first_person_id: 1_000,
        first_category_id: 10,
        person_id_lead: 10,
        sine_approx_steps: 10,
        base_time: 0,
        us_states: STATES.map(String::from).to_vec(),
        us_cities: words(
            "phoenix,los angeles,san francisco,boise,portland,bend,redmond,seattle,kent,cheyenne",
        ),
        hot_channels: words("Google,Facebook,Baidu,Apple"),
        // Events do not keep addresses.
        hot_urls: vec![String::new(); 4],
        first_names: words("peter,paul,luke,john,saul,vicky,kate,julie,sarah,deiter,walter"),
        last_names: words("shultz,abrams,spencer,white,bartels,walton,smith,jones,noris"),
        num_event_generators: 1,
        rate_shape: RateShape::Sine,
        rate_period: 600,
        first_rate: 10_000,
        next_rate: 10_000,
        us_per_unit: 1_000_000,
    }
}

struct Texts {
    list: Vec<String>,
    known: BTreeMap<String, u32>,
}

impl Texts {
    /// Begins with the states, because operators know their symbols.
    fn new() -> Texts {
        let mut texts = Texts { list: Vec::new(), known: BTreeMap::new() };
        for state in STATES {
            texts.symbol(state.to_string());
        }
        texts
    }

    fn symbol(&mut self, text: String) -> Symbol {
        if let Some(number) = self.known.get(&text) {
            return Symbol(*number);
        }
        let number = u32::try_from(self.list.len()).expect("names and cities are few");
        self.known.insert(text.clone(), number);
        self.list.push(text);
        Symbol(number)
    }

    /// The part of an event that the operators use.
    fn kept(&mut self, event: Generated) -> Event {
        let id = |number: usize| u32::try_from(number).expect("a stream is not as long");
        match event {
            Generated::Person(person) => Event::Person {
                id: id(person.id),
                name: self.symbol(person.name),
                city: self.symbol(person.city),
                state: self.symbol(person.state),
            },
            Generated::Auction(auction) => Event::Auction {
                id: id(auction.id),
                seller: id(auction.seller),
                category: id(auction.category),
            },
            Generated::Bid(bid) => Event::Bid {
                auction: id(bid.auction),
                bidder: id(bid.bidder),
                price: Price { units: three_digits(bid.price as i64), decimals: 2 },
            },
        }
    }
}

/// The first three digits of a price, in cents.
fn three_digits(cents: i64) -> i64 {
    let mut unit = 1;
    while cents / unit >= EXACT_BELOW_CENTS {
        unit *= 10;
    }
    cents / unit * unit
}

#[cfg(test)]
mod tests {
    use super::*;
    use aftermath_systems::operator::mix;

    fn hash(lines: impl Iterator<Item = String>) -> u64 {
        lines.flat_map(|line| line.into_bytes()).fold(0, |hash, byte| mix(hash, byte.into()))
    }

    const CHANGED: &str = "the generator makes other events than before: every recorded run over \
        NEXMark is another one. Is it another version of the crate, or of `rand`, which it draws with?";

    #[test]
    fn the_first_thousand_events_are_what_they_were() {
        let thousand = || EventGenerator::new(settings(0)).take(1_000);
        // Without prices: their last digits depend on the platform.
        let but_prices = |mut event| {
            match &mut event {
                Generated::Auction(auction) => {
                    auction.initial_bid = 0;
                    auction.reserve = 0;
                }
                Generated::Bid(bid) => bid.price = 0,
                Generated::Person(_) => {}
            }
            format!("{event:?}\n")
        };
        let mut texts = Texts::new();
        let kept = thousand().map(|event| format!("{:?}\n", texts.kept(event).payload()));
        let kept = hash(kept);
        assert_eq!((hash(thousand().map(but_prices)), kept), (GENERATED, KEPT), "{CHANGED}");
    }

    #[test]
    fn three_digits_of_a_price_are_kept() {
        for (cents, kept) in
            [(0, 0), (99, 99), (999, 999), (1_009, 1_000), (99_999_999, 99_900_000)]
        {
            assert_eq!(three_digits(cents), kept);
        }
    }

    const GENERATED: u64 = 59_121_763_324_423_173;
    const KEPT: u64 = 5_982_447_109_280_973_099;

    #[test]
    fn the_settings_are_the_defaults_but_for_the_clock() {
        let defaults = NexmarkConfig {
            base_time: 0,
            hot_urls: vec![String::new(); 4],
            ..NexmarkConfig::default()
        };
        assert_eq!(format!("{:?}", settings(0)), format!("{defaults:?}"));
    }

    #[test]
    fn a_stream_begins_with_a_hundred_people_that_the_seed_chooses() {
        let first = |seed| match Event::read(&events(Seed(seed), 1).0[0]) {
            Some(Event::Person { id, .. }) => id,
            other => panic!("a person comes first: {other:?}"),
        };
        assert!((0..50).all(|seed| first(seed) % 100 == 0));
        assert_ne!(first(0), first(1));
        // A longer stream begins with the same events.
        assert_eq!(events(Seed(3), 700).0[..], events(Seed(3), 900).0[..700]);
    }

    #[test]
    fn every_person_registers_once_and_every_auction_is_opened_once() {
        let (payloads, symbols) = events(Seed(5), 20_000);
        let mut people = Vec::new();
        let mut auctions = Vec::new();
        let mut bids = 0;
        for payload in &payloads {
            match Event::read(payload).expect("an event is an event") {
                Event::Person { id, state, .. } => {
                    assert!(STATES.contains(&symbols[state.0 as usize].as_str()));
                    people.push(id);
                }
                Event::Auction { id, .. } => auctions.push(id),
                Event::Bid { .. } => bids += 1,
            }
        }
        assert_eq!((people.len(), auctions.len(), bids), (400, 1_200, 18_400));
        assert!(people.is_sorted_by(|a, b| a < b) && auctions.is_sorted_by(|a, b| a < b));
    }
}
