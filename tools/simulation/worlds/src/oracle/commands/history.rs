//! The states of the log of commands in which a response of the current wake can have found it.

use crate::site::Site;

/// The log between two changes that remove records. It only grows.
#[derive(Clone, Default)]
pub struct Version {
    /// [`Mailbox::identity`](crate::site::commands::Mailbox::identity).
    pub identity: Option<usize>,
    pub start: usize,
    /// The lowest high watermark during the wake.
    pub first_end: usize,
    /// An upper bound for the end of the leader's log.
    pub written: usize,
    /// The records up to the high watermark, by offset.
    pub entries: Vec<Entry>,
}

#[derive(Clone, Copy)]
pub struct Entry {
    /// The index of the batch among all posts, and of the record in its batch.
    pub post: usize,
    pub index: usize,
    /// `true` if compaction or retention has removed the record.
    pub is_gone: bool,
}

pub struct History {
    /// The oldest comes first.
    versions: Vec<Version>,
    revision: usize,
}

impl History {
    pub fn new() -> Self {
        Self { versions: vec![Version::default()], revision: 0 }
    }

    pub fn versions(&self) -> &[Version] {
        &self.versions
    }

    pub fn newest(&self) -> &Version {
        self.versions.last().expect("there is always a version")
    }

    /// Copies the log. It has to be called before and after each change that removes records.
    pub fn sync(&mut self, site: &Site<'_>) {
        let (mailbox, end) = (site.mailbox(), site.command_end());
        let (topic, partition) = site.command_partition();
        if std::mem::replace(&mut self.revision, mailbox.revision) != mailbox.revision {
            let mut entries = self.newest().entries.clone();
            entries.truncate(end);
            entries.iter_mut().for_each(|entry| entry.is_gone = true);
            for record in site.cluster().records(topic, partition, 0) {
                entries
                    .get_mut(record.offset as usize)
                    .into_iter()
                    .for_each(|entry| entry.is_gone = false);
            }
            let (identity, start) = (mailbox.identity, mailbox.start);
            self.versions.push(Version { identity, start, first_end: end, written: 0, entries });
        }
        let Version { entries, written, .. } =
            self.versions.last_mut().expect("there is always a version");
        *written = mailbox.written;
        if entries.len() < end {
            for record in site.cluster().records(topic, partition, entries.len() as i64) {
                let post = record.timestamp as usize;
                let before = entries.last().filter(|entry| entry.post == post);
                entries.push(Entry {
                    post,
                    index: before.map_or(0, |entry| entry.index + 1),
                    is_gone: false,
                });
            }
        }
        assert_eq!(entries.len(), end, "the history has missed commands");
    }

    /// Forgets the states before now, since a wake begins.
    pub fn forget(&mut self) {
        self.versions.drain(..self.versions.len() - 1);
        self.versions[0].first_end = self.versions[0].entries.len();
    }
}
