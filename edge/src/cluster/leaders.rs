//! The leaders of all partitions of some topics, so that the first record of a partition needs no Metadata request.

use crate::base::ids::NodeId;
use crate::base::managed::ManagedSlice;

/// An arena with a row of leaders for each topic that fits.
pub(super) struct Leaders<'d> {
    nodes: ManagedSlice<'d, Option<NodeId>>,
    used: u16,
}

/// The place of a topic in [`Leaders`]. By default, it has none.
#[derive(Clone, Copy, Default)]
pub(super) struct Row {
    start: u16,
    len: u16,
}

impl<'d> Leaders<'d> {
    pub(super) fn new(nodes: ManagedSlice<'d, Option<NodeId>>) -> Self {
        Self { nodes, used: 0 }
    }

    /// Returns an empty row for `count` partitions, if possible in the place of `old`. Without room, it holds none.
    pub(super) fn replace(&mut self, old: Row, count: u32) -> Row {
        let is_last = old.start + old.len == self.used;
        let start = if is_last || count <= old.len.into() { old.start } else { self.used };
        let row = u16::try_from(count).ok().and_then(|len| {
            let end = start.checked_add(len)?;
            self.nodes.get_mut(start.into()..end.into())?.fill(None);
            self.used = self.used.max(end);
            Some(Row { start, len })
        });
        row.unwrap_or_default()
    }

    pub(super) fn get(&self, row: Row, index: i32) -> Option<NodeId> {
        *self.nodes.get(row.position(index)?)?
    }

    pub(super) fn set(&mut self, row: Row, index: i32, leader: Option<NodeId>) {
        if let Some(node) = row.position(index).and_then(|position| self.nodes.get_mut(position)) {
            *node = leader;
        }
    }

    /// Frees all rows.
    pub(super) fn clear(&mut self) {
        self.used = 0;
    }
}

impl Row {
    fn position(self, index: i32) -> Option<usize> {
        (0..self.len.into()).contains(&index).then(|| usize::from(self.start) + index as usize)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn rows_do_not_overlap_when_topics_grow_or_do_not_fit() {
        let mut leaders = Leaders::new(vec![None; 10].into());
        let [first, second] = [2, 3].map(|count| leaders.replace(Row::default(), count));
        leaders.set(second, 0, NodeId::new(2));
        let first = leaders.replace(first, 4);
        (0..5).for_each(|index| leaders.set(first, index, NodeId::new(1)));
        let third = leaders.replace(Row::default(), 2);
        leaders.set(third, 0, NodeId::new(3));
        let found = [(first, 3), (first, 4), (second, 0), (second, 1), (third, 0)];
        let found = found.map(|(row, index)| leaders.get(row, index).map(NodeId::get));
        assert_eq!(found, [Some(1), None, Some(2), None, None]);
    }
}
