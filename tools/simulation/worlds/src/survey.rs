//! Runs many seeds, and summarizes their failures.

use crate::client::{Client, run};
use crate::failure::Failure;
use crate::feature::{Feature, Features};
use crate::trace::print;
use crate::world::World;
use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::ops::Range;
use std::sync::Mutex;
use std::thread;
use std::time::{Duration, Instant};

/// The number of worlds that are shown for each kind of failure.
const EXAMPLES: usize = 3;
/// The largest `Memory` passes through the stack.
const STACK_SIZE: usize = 16 << 20;

struct Outcome {
    seed: u64,
    features: Features,
    size: usize,
    took: Duration,
    failure: Option<Failure>,
}

/// Runs the seeds with the `required` features on `jobs` threads, prints a summary, and returns `true` if all pass.
pub fn survey(
    client: Client,
    seeds: Range<u64>,
    allowed: Features,
    required: Features,
    jobs: usize,
) -> bool {
    let seeds = seeds.filter(|seed| {
        required.without(Features::draw(*seed, allowed, client.given())) == Features::default()
    });
    let (seeds, outcomes) = (Mutex::new(seeds), Mutex::new(Vec::new()));
    let work = || {
        for seed in std::iter::from_fn(|| seeds.lock().unwrap().next()) {
            let (start, world) = (Instant::now(), World::draw(client, seed, allowed));
            let failure = run(&world).err();
            let (features, size, took) = (world.features, world.size(), start.elapsed());
            outcomes.lock().unwrap().push(Outcome { seed, features, size, took, failure });
        }
    };
    thread::scope(|scope| {
        for _ in 0..jobs {
            thread::Builder::new().stack_size(STACK_SIZE).spawn_scoped(scope, work).unwrap();
        }
    });
    let mut outcomes = outcomes.into_inner().unwrap();
    outcomes.sort_by_key(|outcome| (outcome.size, outcome.seed));
    print_failures(client, &outcomes, allowed);
    print_features(&outcomes, allowed);
    print_totals(&mut outcomes);
    outcomes.iter().all(|outcome| outcome.failure.is_none())
}

fn print_failures(client: Client, outcomes: &[Outcome], allowed: Features) {
    let mut kinds = BTreeMap::<_, Vec<_>>::new();
    for outcome in outcomes {
        if let Some(failure) = &outcome.failure {
            kinds.entry(&failure.kind).or_default().push((outcome, &failure.detail));
        }
    }
    for (kind, failed) in kinds {
        let is_shared =
            |feature: &Feature| failed.iter().all(|(one, _)| one.features.has(*feature));
        let shared: Features = allowed.iter().filter(is_shared).collect();
        print(format_args!("{} x {kind} (common features: {shared})", failed.len()));
        for (outcome, detail) in failed.iter().take(EXAMPLES) {
            print(format_args!(
                "    {}\n        {detail:.300}",
                World::draw(client, outcome.seed, allowed)
            ));
        }
    }
}

fn print_features(outcomes: &[Outcome], allowed: Features) {
    let cell = |feature| {
        let with = outcomes.iter().filter(|outcome| outcome.features.has(feature));
        let failed = with.clone().filter(|outcome| outcome.failure.is_some()).count();
        format!("{:>21} {:<13}", format!("{feature:?}"), format!("{failed}/{}", with.count()))
    };
    print(format_args!("\nSeeds with each feature, failed/all:"));
    for row in allowed.iter().map(cell).collect::<Vec<_>>().chunks(4) {
        print(format_args!("{}", row.concat().trim_end()));
    }
}

fn print_totals(outcomes: &mut [Outcome]) {
    outcomes.sort_by_key(|outcome| Reverse(outcome.took));
    let slowest: Vec<_> = outcomes.iter().take(EXAMPLES).map(|one| (one.seed, one.took)).collect();
    let failed = outcomes.iter().filter(|outcome| outcome.failure.is_some()).count();
    let all = outcomes.len();
    let mean = outcomes.iter().map(|outcome| outcome.took).sum::<Duration>() / all.max(1) as u32;
    print(format_args!(
        "\n{failed} of {all} seeds failed; {mean:.1?} a seed; slowest: {slowest:.0?}"
    ));
}

/// Disables features as long as the seed fails in the same way, and returns the others.
pub fn shrink(client: Client, seed: u64, allowed: Features) -> Features {
    let kind =
        |features| run(&World::draw(client, seed, features)).err().map(|failure| failure.kind);
    let mut needed = Features::draw(seed, allowed, client.given());
    let Some(wanted) = kind(needed) else { return needed };
    while let Some(fewer) = (needed.iter().rev())
        .map(|feature| needed.without(Features::from_iter([feature])))
        .find(|fewer| kind(*fewer).as_ref() == Some(&wanted))
    {
        needed = Features::draw(seed, fewer, client.given());
    }
    needed
}
