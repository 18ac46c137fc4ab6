//! The partition of a sensor's commands, and the operator who writes to it.

use crate::clock::SECOND;
use crate::dice::Dice;
use crate::feature::Feature;
use crate::site::Site;
use crate::story::commands::CommandChange;
use crate::trace::trace;
use crate::world::World;
use crate::world::commands::{FULL_BATCH, Subscription};
use kafka_codec::record::{BatchOptions, Compression, Record, RecordBatch, encode_batch};

/// The most batches that a world posts during wakes.
const MAX_LIVE_POSTS: usize = 15;

/// The facts about the partition that the cluster does not tell.
pub struct Mailbox<'w> {
    pub settings: &'w Subscription,
    pub partition: i32,
    /// All batches so far. The timestamp of a record is the index of its batch.
    pub posts: Vec<Post>,
    /// A number that changes whenever a client can tell that the log is another one, or `None` while there is no topic.
    pub identity: Option<usize>,
    /// The number of changes that have removed records, or created the topic.
    pub revision: usize,
    pub start: usize,
    /// An upper bound for the end of the leader's log, which includes the records that are not replicated yet.
    pub written: usize,
    /// The number of batches that may still be posted during wakes.
    pub live_posts: usize,
    /// The identity of the newest topic.
    serial: usize,
    dice: Dice,
}

/// A batch of commands.
pub struct Post {
    /// The keys and the values.
    pub commands: Vec<(Option<String>, Option<String>)>,
    pub size: usize,
    /// The size without compression.
    pub plain_size: usize,
    pub is_compressed: bool,
}

impl<'w> Mailbox<'w> {
    pub(super) fn new(world: &'w World) -> Option<Self> {
        world.commands.as_ref().map(|settings| Self {
            settings,
            partition: 0,
            posts: Vec::new(),
            identity: None,
            revision: 0,
            start: 0,
            written: 0,
            live_posts: if world.has(Feature::LivePosts) { MAX_LIVE_POSTS } else { 0 },
            serial: 0,
            dice: Dice::new(world.seed, "mailbox"),
        })
    }

    fn draw_commands(&mut self, world: &World) -> Vec<(Option<String>, Option<String>)> {
        let (dice, room) = (&mut self.dice, self.settings.room());
        let count = if world.has(Feature::CommandBatches) { dice.size(1..=12) } else { 1 };
        let (mut commands, mut size) = (Vec::new(), 0);
        while commands.len() < count && size < FULL_BATCH {
            let is_odd = world.has(Feature::OddCommands) && dice.percent(25);
            let key = match dice.below(10) {
                0..3 => None,
                3 if is_odd => Some(dice.pad(String::new(), room + 1)),
                _ => Some(dice.below(4).to_string()),
            };
            let fitting = room.saturating_sub(key.as_ref().map_or(0, String::len));
            let len = match dice.below(3) {
                _ if !is_odd => Some(dice.size(1..=fitting + 1) - 1),
                0 => None,
                1 => Some(fitting + dice.below(2)),
                _ => Some(fitting + dice.size(1..=room)),
            };
            let value = len.map(|len| dice.pad(String::new(), len));
            size += key.iter().chain(&value).map(String::len).sum::<usize>();
            commands.push((key, value));
        }
        commands
    }
}

impl<'w> Site<'w> {
    pub fn mailbox(&self) -> &Mailbox<'w> {
        self.mailbox.as_ref().expect("the world has commands")
    }

    fn mailbox_mut(&mut self) -> &mut Mailbox<'w> {
        self.mailbox.as_mut().expect("the world has commands")
    }

    /// Returns the topic and the partition of the commands.
    pub fn command_partition(&self) -> (&'w str, i32) {
        (&self.mailbox().settings.topic, self.mailbox().partition)
    }

    /// Returns the high watermark of the commands.
    pub fn command_end(&self) -> usize {
        let (topic, partition) = self.command_partition();
        self.cluster.end_offset(topic, partition) as usize
    }

    /// Chooses the partition, and posts the commands that are older than the device.
    pub(super) fn open_mailbox(&mut self) {
        let (Some(mailbox), Some(setup)) = (&mut self.mailbox, &self.world.sensor) else { return };
        let own = setup.route().partition(self.world.topics[0].partitions).unwrap_or(0);
        let leader = self.cluster.leader(&self.world.topics[0].name, own as i32);
        let Subscription { topic, partitions, .. } = mailbox.settings;
        let shared = (0..*partitions as i32)
            .find(|partition| self.cluster.leader(topic, *partition) == leader)
            .filter(|_| self.world.has(Feature::SharedLeader));
        mailbox.partition = shared.unwrap_or(mailbox.dice.below(*partitions) as i32);
        (0..mailbox.dice.below(3)).for_each(|_| self.post());
    }

    /// Creates the topic in a new cluster, unless it is missing.
    pub(super) fn build_mailbox(&mut self) {
        let Some(mailbox) = &mut self.mailbox else { return };
        mailbox.serial += 1;
        let exists = mailbox.identity.is_some() || mailbox.revision == 0;
        if exists && !self.suffers(&[Feature::MissingCommands]) {
            self.change_commands(CommandChange::CreateTopic);
        }
    }

    pub(super) fn mend_mailbox(&mut self) {
        if self.mailbox.is_some() {
            self.change_commands(CommandChange::CreateTopic);
            self.change_commands(CommandChange::Allow(true));
        }
    }

    pub(super) fn change_commands(&mut self, change: CommandChange) {
        let ((topic, partition), end) = (self.command_partition(), self.command_end());
        let (cluster, exists) = (self.cluster.clone(), self.cluster.partitions(topic) > 0);
        let is_denied = self.suffers(&[Feature::UnreadableCommands]);
        let may_exist = !self.suffers(&[Feature::MissingCommands]);
        let has_ids = self.world.has_topic_ids();
        let mailbox = self.mailbox_mut();
        match change {
            CommandChange::CreateTopic if !exists && may_exist => {
                cluster.create_topic(topic, mailbox.settings.partitions as i32);
                cluster.configure_topic(topic, "cleanup.policy", "compact,delete");
                cluster.set_readable(topic, !is_denied);
                mailbox.serial += usize::from(has_ids);
                (mailbox.identity, mailbox.start, mailbox.written) = (Some(mailbox.serial), 0, 0);
            }
            CommandChange::CreateTopic => return,
            _ if !exists => return,
            CommandChange::Post(count) => return (0..count).for_each(|_| self.post()),
            CommandChange::Allow(is_allowed) => {
                return cluster.set_readable(topic, is_allowed && !is_denied);
            }
            CommandChange::StrikeLeader(effect) => {
                let lasts = SECOND * mailbox.dice.size(1..=40) as u32;
                let leader = cluster.leader(topic, partition);
                return leader.into_iter().for_each(|node| self.strike_node(node, effect, lasts));
            }
            CommandChange::DeleteTopic => {
                cluster.delete_topic(topic);
                (mailbox.identity, mailbox.start, mailbox.written) = (None, 0, 0);
            }
            CommandChange::Compact => cluster.compact(topic),
            CommandChange::DeleteRecords => {
                mailbox.start = mailbox.start.max(end + 1 - mailbox.dice.size(1..=end + 1));
                cluster.delete_records(topic, partition, mailbox.start as i64);
            }
            CommandChange::ElectUnclean => {
                cluster.elect_unclean(topic, partition, mailbox.dice.below(end.max(1)) as i64);
                mailbox.written = cluster.end_offset(topic, partition) as usize;
                mailbox.start = mailbox.start.min(mailbox.written);
            }
        }
        mailbox.revision += 1;
        trace!("world", "the commands are {}..{}", self.mailbox().start, self.command_end());
    }

    /// Sometimes posts a batch. The modem calls this while the device is at work.
    pub fn post_during_wake(&mut self) {
        if let Some(mailbox) = &mut self.mailbox
            && mailbox.live_posts > 0
            && mailbox.dice.percent(8)
        {
            mailbox.live_posts -= 1;
            self.post();
        }
    }

    pub fn end_live_posts(&mut self) {
        self.mailbox.iter_mut().for_each(|mailbox| mailbox.live_posts = 0);
    }

    /// Appends a batch of random commands, if the topic exists.
    pub fn post(&mut self) {
        let Some(mailbox) = self.mailbox.as_mut().filter(|own| own.identity.is_some()) else {
            return;
        };
        let commands = mailbox.draw_commands(self.world);
        let records = commands.iter().map(|(key, value)| Record {
            timestamp: mailbox.posts.len() as i64,
            key: key.as_deref().map(str::as_bytes),
            value: value.as_deref().map(str::as_bytes),
            ..Record::default()
        });
        let [mut plain, mut packed] =
            [0, 1_024].map(|more| vec![0; mailbox.settings.max_response() + more]);
        let len = encode_batch(BatchOptions::default(), records, &mut plain).expect("it has room");
        let mut batch = RecordBatch::decode(&plain[..len]).expect("it was just encoded");
        let is_compressed = self.world.has(Feature::OddCommands) && mailbox.dice.percent(15);
        if is_compressed {
            let codec = mailbox.dice.pick(&[Compression::Snappy, Compression::Lz4]);
            let len = batch.compress_into(codec, &mut packed).expect("it has room");
            batch = RecordBatch::decode(&packed[..len]).expect("it was just encoded");
        }
        let first = self.cluster.append_batch(&mailbox.settings.topic, mailbox.partition, &batch);
        let (end, size) = (first as usize + commands.len(), batch.bytes().len());
        trace!("world", "commands {first}..{end} are posted, {size} B, {:?}", batch.compression());
        mailbox.written = mailbox.written.max(end);
        mailbox.posts.push(Post { commands, size, plain_size: len, is_compressed });
    }
}
