//! The requests for commands. They are behind a trait object, so that a program without commands does not link them.

use super::request::{Api, CLIENT_ID, REPLICATION_WAIT_MS, output};
use super::response::Response;
use super::{Connection, Knowledge, Output, Step};
use crate::config::Config;
use crate::inbox::Inbox;
use crate::party::Attempts;
use crate::status::Cause;
use crate::store::{Route, Tail};
use kafka_codec::api::constants::IsolationLevel;
use kafka_codec::api::fetch::{
    AbortedTransaction, EpochEndOffset, FetchPartition, FetchRequest, FetchTopic, PartitionData,
};
use kafka_codec::api::metadata::{
    MetadataResponseBroker, MetadataResponsePartition, MetadataResponseTopic,
};
use kafka_codec::{ApiKey, ErrorCode, EventKind, Pinned, Uuid, compose};

/// The first version of Fetch that names a topic by its id.
const FETCH_BY_ID: u8 = 13;
/// A leader that was replaced can go on responding without an error. So one in this number of connections asks another broker
/// first.
const CONNECTIONS_PER_CHECK: u32 = 32;

pub(super) type Fetch<'a> = Pinned<FetchRequest<'a>, 4, FETCH_BY_ID>;

/// The side of a sensor that reads commands.
pub(crate) trait Reader {
    /// Returns `true` until this receive loop has read the commands to their end.
    fn is_behind(&self) -> bool;

    /// Returns `true` if the buffer has a command for the program.
    fn has_command(&self) -> bool;

    fn attempts(&mut self) -> &mut Attempts;

    /// Returns `true` if the commands get the next connection while the readings need one too.
    fn has_turn(&self) -> bool;

    fn set_turn(&mut self, has_turn: bool);

    fn route(&self) -> &Route;

    /// Moves the route on to the next address, or back to the leader after a check.
    fn skip_address(&mut self, config: &Config<'_>);

    /// Prepares the route for a new connection. `number` differs from one connection to the next.
    fn prepare_route(&mut self, config: &Config<'_>, number: u32);

    /// Ends the current receive loop.
    fn end_loop(&mut self);

    /// Returns the topic and the partition of the commands.
    fn partition(&self) -> (&str, u32);

    /// Writes the state that has to survive a restart to `tail`. Returns `true` if it has changed.
    fn save(&mut self, tail: &mut Tail) -> bool;

    /// Returns the next request, once the connection is authenticated.
    fn next_step(&self, connection: &Connection) -> Step;

    fn fetch_version(&self, connection: &Connection) -> u8;

    fn write_fetch(&mut self, connection: &Connection, out: &mut [u8]) -> Result<Output, Cause>;

    /// Takes a field of a response. Returns `false` if the rest is not worth its download. `buffer` is the sensor's.
    fn handle(
        &mut self,
        step: Step,
        event: &EventKind<'_>,
        response: &mut Response,
        buffer: &mut [u8],
    ) -> bool;

    /// Acts on a complete response. Returns `false` if the leader is another broker.
    fn conclude(
        &mut self,
        connection: &mut Connection,
        step: Step,
        config: &Config<'_>,
        host: &[u8],
    ) -> Result<bool, Cause>;
}

impl Reader for Inbox<'_> {
    fn is_behind(&self) -> bool {
        Inbox::is_behind(self)
    }

    fn has_command(&self) -> bool {
        Inbox::has_command(self)
    }

    fn attempts(&mut self) -> &mut Attempts {
        &mut self.attempts
    }

    fn has_turn(&self) -> bool {
        self.saved.has_turn()
    }

    fn set_turn(&mut self, has_turn: bool) {
        self.saved.set_turn(has_turn);
    }

    fn route(&self) -> &Route {
        &self.saved.route
    }

    fn skip_address(&mut self, config: &Config<'_>) {
        let route = &mut self.saved.route;
        match self.usual_turn.take() {
            // Nothing speaks against the leader, and a firewall may hide all other brokers. The next check tries another one.
            Some(turn) if !route.tries_leader => (route.turn, route.tries_leader) = (turn, true),
            _ => route.skip(config),
        }
    }

    fn prepare_route(&mut self, config: &Config<'_>, number: u32) {
        let route = &mut self.saved.route;
        if number.is_multiple_of(CONNECTIONS_PER_CHECK) && route.versions().is_some() {
            let turn = (number / CONNECTIONS_PER_CHECK) as u8;
            self.usual_turn = Some(core::mem::replace(&mut route.turn, turn));
            route.skip(config);
        }
    }

    fn end_loop(&mut self) {
        self.is_asleep = true;
    }

    fn partition(&self) -> (&str, u32) {
        (self.topic, self.partition)
    }

    fn save(&mut self, tail: &mut Tail) -> bool {
        Inbox::save(self, tail)
    }

    fn next_step(&self, connection: &Connection) -> Step {
        // With the topic id and the leader epoch, a Fetch fails if the topic, the cluster or the leader has changed.
        let is_usual = self.saved.route.versions().is_some()
            && self.fetch_version(connection) == FETCH_BY_ID
            && self.offset() >= 0;
        match connection.command_knowledge {
            Knowledge::Nothing if !is_usual => Step::Metadata,
            Knowledge::Gap => Step::LogStart,
            _ if self.seeks_end() => Step::HighWatermark,
            _ if self.offset() < 0 => Step::LogStart,
            _ => Step::Commands,
        }
    }

    fn fetch_version(&self, connection: &Connection) -> u8 {
        match connection.version(Api::Fetch) {
            FETCH_BY_ID if !self.topic_id().is_known() => FETCH_BY_ID - 1,
            version => version,
        }
    }

    fn write_fetch(&mut self, connection: &Connection, out: &mut [u8]) -> Result<Output, Cause> {
        let pinned = Fetch::new(self.fetch_version(connection).into())
            .map_err(|_| Cause::Unsupported(ApiKey::FETCH))?;
        let max_bytes = self.begin_fetch() as i32;
        // From version 12 on, a new leader tells where its log leaves the old one.
        let is_new_leader = self.checked_epoch < self.leader_epoch && pinned.version() >= 12;
        let partitions = [compose!(FetchPartition {
            partition: self.partition as i32,
            current_leader_epoch: self.leader_epoch,
            last_fetched_epoch: if is_new_leader { self.checked_epoch } else { -1 },
            fetch_offset: self.offset(),
            partition_max_bytes: max_bytes
        })];
        let topic_id = Uuid(self.topic_id().bytes);
        let topics = [compose!(FetchTopic { topic: self.topic, topic_id, partitions })];
        let request = compose!(FetchRequest {
            max_wait_ms: REPLICATION_WAIT_MS,
            // An idle wake must not wait.
            min_bytes: i32::from(self.knows_end()),
            max_bytes,
            isolation_level: IsolationLevel::READ_COMMITTED,
            topics
        });
        output(pinned.encode_request(connection.sent, CLIENT_ID, request, out))
    }

    fn handle(
        &mut self,
        step: Step,
        event: &EventKind<'_>,
        response: &mut Response,
        buffer: &mut [u8],
    ) -> bool {
        use EventKind::*;
        match (step, *event) {
            (Step::Metadata, I32(MetadataResponseBroker::node_id, id))
                if id as u32 >= self.saved.route.node_id as u32 || !self.saved.asks_all() =>
            {
                response.witness = Some(response.witness.map_or(id, |lowest| lowest.min(id)))
            }
            (Step::Metadata, Array(field, count)) if field == MetadataResponseTopic::partitions => {
                response.partition = Some(self.partition).filter(|index| *index < count);
                self.leader_epoch = -1;
            }
            (Step::Metadata, I32(MetadataResponsePartition::leader_epoch, epoch))
                if response.partition == Some(response.subject as u32) =>
            {
                self.leader_epoch = epoch
            }
            (Step::Commands, I16(PartitionData::error_code, code)) => response.error = code,
            (Step::Commands, I64(PartitionData::high_watermark, end)) => {
                self.fetch.stable_end = end
            }
            (Step::Commands, I64(PartitionData::last_stable_offset, end @ 0..)) => {
                self.fetch.note_last_stable_offset(end)
            }
            (Step::Commands, I64(EpochEndOffset::end_offset, end)) => self.fetch.epoch_end = end,
            (Step::Commands, I64(AbortedTransaction::producer_id, id)) => {
                self.note_aborted_producer(id)
            }
            (Step::Commands, I64(AbortedTransaction::first_offset, offset)) => {
                self.note_aborted_offset(offset)
            }
            (Step::Commands, Records(PartitionData::records, chunk)) if response.error == 0 => {
                return self.read(chunk, buffer);
            }
            _ => {}
        }
        true
    }

    fn conclude(
        &mut self,
        connection: &mut Connection,
        step: Step,
        config: &Config<'_>,
        host: &[u8],
    ) -> Result<bool, Cause> {
        let Response { error, throttle_ms, number, .. } = connection.response;
        match (step, ErrorCode::from_code(error)) {
            // A broker that throttles a Fetch leaves its records out, or the whole partition.
            (Step::Commands, ErrorCode::None) => self
                .end_fetch()
                .or_else(|cause| if throttle_ms > 0 { Ok(()) } else { Err(cause) })?,
            (Step::Commands, _) if connection.response.is_withheld() => self.is_rationed = true,
            // Metadata would add nothing, since the broker has accepted the topic id and the leader epoch.
            (Step::Commands, ErrorCode::OffsetOutOfRange) => {
                connection.command_knowledge = Knowledge::Gap
            }
            // This broker can probably tell what has changed.
            (Step::Commands, _) if connection.command_knowledge == Knowledge::Nothing => {
                self.saved.route.set_versions(None)
            }
            (Step::Metadata, ErrorCode::None) => {
                let log = connection.response.log()?;
                // Until this connection has confirmed the leader, the epoch may be another broker's.
                self.saved.route.set_versions(None);
                if self.has_lower_epoch(&log) && !self.have_all_agreed(&connection.response) {
                    return self.ask_witness(connection, config, host);
                }
                self.saved.set_asks_all(false);
                self.set_log(&log);
                let knowledge = connection.follow_leader(&mut self.saved.route, config, host)?;
                // A check that finds the same leader leaves nothing to save, and so does not wear the flash.
                if let Some(turn) =
                    self.usual_turn.take_if(|_| knowledge == Some(Knowledge::Leader))
                {
                    self.saved.route.turn = turn;
                }
                connection.command_knowledge = knowledge.unwrap_or(Knowledge::Nothing);
                return Ok(knowledge.is_some());
            }
            (_, ErrorCode::None) if number < 0 => return Err(Cause::Malformed),
            (_, ErrorCode::None) => {
                self.set_start(number);
                connection.command_knowledge = Knowledge::Leader;
            }
            (_, code) => return Err(Cause::Broker(code)),
        }
        Ok(true)
    }
}

/// A lower leader epoch comes from a broker with outdated metadata, or from a cluster that was restored from a backup. As in
/// kafka-edge, it counts only once all brokers have named one. They are asked in the order of their ids, so the route's node id
/// tells how far that has got, also after a restart.
///
/// A response without a leader never completes the round, since its list of brokers can lack the one that leads by now.
impl Inbox<'_> {
    /// Returns `true` if a Metadata response names a leader, and lists no broker that has yet to be asked.
    fn have_all_agreed(&self, response: &Response) -> bool {
        self.saved.asks_all() && response.witness.is_none() && response.has_leader()
    }

    /// Acts on metadata with a lower leader epoch. Returns `false` if another broker has to be asked next.
    fn ask_witness(
        &mut self,
        connection: &mut Connection,
        config: &Config<'_>,
        host: &[u8],
    ) -> Result<bool, Cause> {
        let (has_leader, witness) = (connection.response.has_leader(), connection.response.witness);
        if witness.is_none() {
            // The round may have left out brokers that this list lacks, so it begins again.
            self.saved.set_asks_all(false);
        }
        connection.response.leader = witness;
        let knowledge = connection.follow_leader(&mut self.saved.route, config, host)?;
        self.saved.set_asks_all(true);
        if knowledge == Some(Knowledge::Leader) {
            // The response is from that broker itself. Ids are compared without a sign, so the highest one has a successor too.
            self.saved.route.node_id = self.saved.route.node_id.wrapping_add(1);
            self.saved.route.set_versions(None);
            connection.surprises = 0;
            // Without a leader, the rounds repeat, so they have to keep their backoff.
            if has_leader {
                self.attempts.end_backoff();
            }
        }
        connection.command_knowledge = Knowledge::Nothing;
        self.attempts.cause = Cause::Broker(ErrorCode::FencedLeaderEpoch);
        Ok(knowledge.is_some())
    }
}
