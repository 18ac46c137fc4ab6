//! Finds the slots of a table by a key, in a time that does not grow with the table.

use crate::base::managed::ManagedSlice;
use crate::base::slots::SlotId;
use core::marker::PhantomData;

/// A hash table of slot ids, with one bucket and one list node for each slot.
///
/// It keeps no keys, so callers check each candidate. A slot that has become free may stay in it.
pub(crate) struct Index<'d, I> {
    links: IndexMemory<'d>,
    id: PhantomData<I>,
}

/// The memory of an index: a link for each slot of its table.
pub(crate) type IndexMemory<'d> = ManagedSlice<'d, Link>;

/// A bucket and a list node. Each number is a position plus 1, or 0 for none.
#[derive(Clone, Copy)]
pub(crate) struct Link {
    /// The ends of the bucket's list.
    first: u16,
    last: u16,
    /// The bucket that the slot is in, and the slot after it there.
    bucket: u16,
    next: u16,
}

impl Link {
    /// An empty bucket, and a slot that is in none. It is all zeros.
    pub(crate) const NONE: Self = Self { first: 0, last: 0, bucket: 0, next: 0 };
}

impl<'d, I: SlotId> Index<'d, I> {
    pub(crate) fn new(links: IndexMemory<'d>) -> Self {
        Self { links, id: PhantomData }
    }

    /// Files a slot under the hash of its new key.
    pub(crate) fn set(&mut self, id: I, hash: u32) {
        relink(&mut self.links, id.slot() + 1, hash);
    }

    /// Returns the slots that may have a key with this hash, in the order in which they were filed.
    pub(crate) fn candidates(&self, hash: u32) -> impl Iterator<Item = I> + Clone {
        let links: &[Link] = &self.links;
        let mut next = get(links, bucket_of(links, hash)).first;
        core::iter::from_fn(move || {
            let id = I::from_slot(next.checked_sub(1)?);
            next = get(links, next).next;
            Some(id)
        })
    }

    /// Returns the candidate after `previous`, or the first one. This lets callers change the table between two candidates.
    pub(crate) fn after(&self, hash: u32, previous: Option<I>) -> Option<I> {
        match previous {
            Some(id) => get(&self.links, id.slot() + 1).next.checked_sub(1).map(I::from_slot),
            None => self.candidates(hash).next(),
        }
    }
}

#[inline(never)]
fn relink(links: &mut [Link], slot: u16, hash: u32) {
    let (Link { bucket: old, next, .. }, new) = (get(links, slot), bucket_of(links, hash));
    if old == new {
        return;
    }
    if old != 0 {
        let (mut previous, mut current) = (0, get(links, old).first);
        while current != slot && current != 0 {
            (previous, current) = (current, get(links, current).next);
        }
        connect(links, old, previous, next);
        if next == 0 {
            update(links, old, |bucket| bucket.last = previous);
        }
    }
    connect(links, new, get(links, new).last, slot);
    update(links, new, |bucket| bucket.last = slot);
    update(links, slot, |node| (node.bucket, node.next) = (new, 0));
}

/// Lets `next` follow `previous`, or begin the bucket's list if that is 0.
fn connect(links: &mut [Link], bucket: u16, previous: u16, next: u16) {
    match previous {
        0 => update(links, bucket, |bucket| bucket.first = next),
        _ => update(links, previous, |node| node.next = next),
    }
}

fn bucket_of(links: &[Link], hash: u32) -> u16 {
    let count = links.len().min(u16::MAX.into()) as u32;
    hash.checked_rem(count).map_or(0, |position| position as u16 + 1)
}

fn get(links: &[Link], number: u16) -> Link {
    links.get(usize::from(number).wrapping_sub(1)).copied().unwrap_or(Link::NONE)
}

fn update(links: &mut [Link], number: u16, change: impl FnOnce(&mut Link)) {
    links.get_mut(usize::from(number).wrapping_sub(1)).map(change);
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::base::ids::TopicId;

    #[test]
    fn candidates_are_the_slots_in_the_bucket_in_the_order_of_filing() {
        for seed in 0..100 {
            let mut random = fastrand::Rng::with_seed(seed);
            let len = random.u16(1..12);
            let mut index = Index::new(vec![Link::NONE; len.into()].into());
            let mut filed: Vec<(TopicId, u32)> = Vec::new();
            for _ in 0..200 {
                let (id, hash) = (TopicId::from_slot(random.u16(..len)), random.u32(..));
                index.set(id, hash);
                let entry = (id, hash % u32::from(len));
                if !filed.contains(&entry) {
                    filed.retain(|(known, _)| *known != id);
                    filed.push(entry);
                }
                for bucket in 0..len.into() {
                    let expected = filed.iter().filter(|(_, known)| *known == bucket);
                    let expected: Vec<_> = expected.map(|(id, _)| *id).collect();
                    assert_eq!(Vec::from_iter(index.candidates(bucket)), expected, "seed {seed}");
                    let after = |id: &TopicId| index.after(bucket, Some(*id));
                    let steps = core::iter::successors(index.after(bucket, None), after);
                    assert_eq!(Vec::from_iter(steps), expected, "seed {seed}");
                }
            }
        }
    }
}
