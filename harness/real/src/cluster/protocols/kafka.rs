//! Kafka. A request is named by its API, and `Produce` also by its first topic.

use std::collections::VecDeque;

use super::exchanges::{Content, Exchanges, Name, Ticket, Weight};
use super::input::{Fields, Input, KEPT, Stop, lossy};
use super::protocol::{Protocol, enqueue};

/// The names of the APIs, in the order of their keys.
const APIS: &str = "Produce Fetch ListOffsets Metadata LeaderAndIsr StopReplica UpdateMetadata \
    ControlledShutdown OffsetCommit OffsetFetch FindCoordinator JoinGroup Heartbeat LeaveGroup \
    SyncGroup DescribeGroups ListGroups SaslHandshake ApiVersions CreateTopics DeleteTopics \
    DeleteRecords InitProducerId OffsetForLeaderEpoch AddPartitionsToTxn AddOffsetsToTxn EndTxn \
    WriteTxnMarkers TxnOffsetCommit DescribeAcls CreateAcls DeleteAcls DescribeConfigs \
    AlterConfigs AlterReplicaLogDirs DescribeLogDirs SaslAuthenticate CreatePartitions \
    CreateDelegationToken RenewDelegationToken ExpireDelegationToken DescribeDelegationToken \
    DeleteGroups ElectLeaders IncrementalAlterConfigs AlterPartitionReassignments \
    ListPartitionReassignments OffsetDelete DescribeClientQuotas AlterClientQuotas \
    DescribeUserScramCredentials AlterUserScramCredentials Vote BeginQuorumEpoch EndQuorumEpoch \
    DescribeQuorum AlterPartition UpdateFeatures Envelope FetchSnapshot DescribeCluster \
    DescribeProducers BrokerRegistration BrokerHeartbeat UnregisterBroker DescribeTransactions \
    ListTransactions AllocateProducerIds ConsumerGroupHeartbeat ConsumerGroupDescribe \
    ControllerRegistration GetTelemetrySubscriptions PushTelemetry AssignReplicasToDirs \
    ListConfigResources DescribeTopicPartitions ShareGroupHeartbeat ShareGroupDescribe ShareFetch \
    ShareAcknowledge AddRaftVoter RemoveRaftVoter UpdateRaftVoter InitializeShareGroupState \
    ReadShareGroupState WriteShareGroupState DeleteShareGroupState ReadShareGroupStateSummary \
    StreamsGroupHeartbeat StreamsGroupDescribe DescribeShareGroupOffsets AlterShareGroupOffsets \
    DeleteShareGroupOffsets";

// Keys and versions above these limits are taken for another protocol. Both leave room to grow.
const MAX_KEY: u16 = 150;
const MAX_VERSION: u16 = 40;

/// Tells whether these bytes are the size and the header of a request, up to the client's name.
pub fn is_first_request(start: [u8; 14]) -> bool {
    let size = u32::from_be_bytes([start[0], start[1], start[2], start[3]]);
    let key = u16::from_be_bytes([start[4], start[5]]);
    let version = u16::from_be_bytes([start[6], start[7]]);
    let name_length = i16::from_be_bytes([start[12], start[13]]);
    // Zeros follow the size in many protocols, such as ZooKeeper's. A client without a name must
    // therefore start with `Metadata`, `SaslHandshake` or `ApiVersions`.
    let is_likely = match name_length {
        -1 | 0 => matches!(key, 3 | 17 | 18),
        1..=255 => key <= MAX_KEY && (key, version) != (0, 0),
        _ => false,
    };
    is_likely && version <= MAX_VERSION && size >= 10 + name_length.max(0) as u32
}

#[derive(Clone, Copy)]
struct Api {
    name: &'static str,
    version: u16,
}

impl Api {
    /// Tells whether the body has compact lengths and tagged fields, for the APIs that are parsed.
    fn is_flexible(self) -> bool {
        let first_flexible = match self.name {
            "Fetch" => 12,
            "Produce" => 9,
            "OffsetCommit" => 8,
            "JoinGroup" => 6,
            "Heartbeat" | "LeaveGroup" | "SyncGroup" => 4,
            "AddOffsetsToTxn" | "AddPartitionsToTxn" | "EndTxn" | "TxnOffsetCommit" => 3,
            "InitProducerId" => 2,
            _ => 0,
        };
        self.version >= first_flexible
    }

    fn weight(self) -> Weight {
        match self.name {
            name if name.ends_with("Heartbeat") || name.contains("Telemetry") => Weight::Heartbeat,
            "ApiVersions" | "FindCoordinator" | "Metadata" | "SaslAuthenticate"
            | "SaslHandshake" => Weight::Setup,
            _ => Weight::Work,
        }
    }
}

struct Request {
    ticket: Ticket,
    correlation_id: u32,
    api: Api,
}

#[derive(Default)]
pub struct Kafka {
    waiting: VecDeque<Request>,
}

impl Protocol for Kafka {
    fn read_client(&mut self, input: &mut Input, exchanges: &mut Exchanges) -> Result<(), Stop> {
        let mut fields = frame(input)?;
        let key = fields.u16()?;
        let version = fields.u16()?;
        let correlation_id = fields.u32()?;
        if key > MAX_KEY || version > MAX_VERSION {
            return Err(Stop::Unknown);
        }
        // The name of the client has a plain length in all versions.
        let mut body = Body { fields, flexible: false };
        body.string()?;
        let api = Api { name: APIS.split(' ').nth(key.into()).unwrap_or_default(), version };
        body.flexible = api.is_flexible();
        let mut name = Name::new(api.weight(), api.name);
        match api.name {
            "" => name = Name::work(&format!("API {key}")),
            "Produce" => {
                let Produce { acks, topic } = body.produce_request(version)?;
                name = name.on(&topic);
                if acks == 0 {
                    exchanges.message(name);
                    return Ok(());
                }
            }
            "EndTxn" if !body.commits()? => name = name.on("abort"),
            _ => {}
        }
        enqueue(&mut self.waiting, Request { ticket: exchanges.request(name), correlation_id, api })
    }

    fn read_server(&mut self, input: &mut Input, exchanges: &mut Exchanges) -> Result<(), Stop> {
        let mut fields = frame(input)?;
        let is_cut = fields.0.len() + 4 == KEPT;
        let correlation_id = fields.u32()?;
        // A broker answers in the order of the requests.
        let request = self.waiting.pop_front().ok_or(Stop::Unknown)?;
        if request.correlation_id != correlation_id {
            return Err(Stop::Unknown);
        }
        let mut body = Body { fields, flexible: request.api.is_flexible() };
        let content = match body.response(request.api) {
            Err(_) if is_cut => Content::Data,
            content => content?,
        };
        exchanges.reply(request.ticket, content);
        Ok(())
    }
}

fn frame(input: &mut Input) -> Result<Fields<'_>, Stop> {
    let size = i32::from_be_bytes(input.peek()?);
    let size = usize::try_from(size).map_err(|_| Stop::Unknown)?;
    Ok(Fields(&input.frame(4 + size)?[4..]))
}

struct Produce {
    acks: u16,
    /// The first topic. It is empty from version 13 on, which has only the topic's id.
    topic: String,
}

/// The rest of a message, from the tagged fields of its header on.
struct Body<'a> {
    fields: Fields<'a>,
    flexible: bool,
}

impl Body<'_> {
    fn produce_request(&mut self, version: u16) -> Result<Produce, Stop> {
        self.skip_tags()?;
        if version >= 3 {
            // The transactional id.
            self.string()?;
        }
        let acks = self.fields.u16()?;
        // The timeout.
        self.skip(4)?;
        let has_name = self.length()? > 0 && version < 13;
        Ok(Produce { acks, topic: if has_name { self.string()? } else { String::new() } })
    }

    /// Tells whether an `EndTxn` commits.
    fn commits(&mut self) -> Result<bool, Stop> {
        self.skip_tags()?;
        // The transactional id, and the id and epoch of the producer.
        self.string()?;
        self.skip(10)?;
        Ok(self.fields.u8()? != 0)
    }

    /// Finds the errors in the responses to the APIs that move records, offsets and members.
    fn response(&mut self, api: Api) -> Result<Content, Stop> {
        let first_with_throttle_time = match (api.name, api.version) {
            ("Produce", _) => u16::MAX,
            ("OffsetCommit", _) => 3,
            ("JoinGroup", _) => 2,
            ("Fetch" | "Heartbeat" | "LeaveGroup" | "SyncGroup", _) => 1,
            ("AddOffsetsToTxn" | "AddPartitionsToTxn" | "ConsumerGroupHeartbeat", _)
            | ("EndTxn" | "InitProducerId" | "TxnOffsetCommit", _) => 0,
            _ => return Ok(Content::Data),
        };
        self.skip_tags()?;
        if api.version >= first_with_throttle_time {
            self.skip(4)?;
        }
        let failed = match (api.name, api.version) {
            ("Fetch", version) => return self.fetch_response(version),
            ("Produce", version) => self.has_failed_partition(version >= 13, api)?,
            ("OffsetCommit", version) => self.has_failed_partition(version >= 10, api)?,
            ("TxnOffsetCommit", version) => self.has_failed_partition(version >= 6, api)?,
            ("AddPartitionsToTxn", ..=3) => self.has_failed_partition(false, api)?,
            _ => self.fields.u16()? != 0,
        };
        Ok(if failed { Content::Error } else { Content::Data })
    }

    fn has_failed_partition(&mut self, has_topic_ids: bool, api: Api) -> Result<bool, Stop> {
        for _ in 0..self.length()? {
            self.skip_topic(has_topic_ids)?;
            for _ in 0..self.length()? {
                // The index of the partition.
                self.skip(4)?;
                if self.fields.u16()? != 0 {
                    return Ok(true);
                }
                if api.name == "Produce" {
                    self.skip_produce_result(api.version)?;
                }
                self.skip_tags()?;
            }
            self.skip_tags()?;
        }
        Ok(false)
    }

    fn skip_produce_result(&mut self, version: u16) -> Result<(), Stop> {
        // The base offset, the time of the append and the start of the log.
        self.skip(8 * (1 + usize::from(version >= 2) + usize::from(version >= 5)))?;
        if version >= 8 {
            // The errors of single records, and a message.
            for _ in 0..self.length()? {
                self.skip(4)?;
                self.string()?;
                self.skip_tags()?;
            }
            self.string()?;
        }
        Ok(())
    }

    fn fetch_response(&mut self, version: u16) -> Result<Content, Stop> {
        let mut failed = false;
        if version >= 7 {
            failed = self.fields.u16()? != 0;
            // The id of the session.
            self.skip(4)?;
        }
        for _ in 0..self.length()? {
            self.skip_topic(version >= 13)?;
            for _ in 0..self.length()? {
                // The index of the partition.
                self.skip(4)?;
                failed |= self.fields.u16()? != 0;
                // The high watermark, the last stable offset and the start of the log.
                self.skip(8 * (1 + usize::from(version >= 4) + usize::from(version >= 5)))?;
                let aborted_transactions = if version >= 4 { self.length()? } else { 0 };
                for _ in 0..aborted_transactions {
                    self.skip(16)?;
                    self.skip_tags()?;
                }
                if version >= 11 {
                    // The preferred replica.
                    self.skip(4)?;
                }
                // Records reach the application even if another partition has failed.
                if self.length()? > 0 {
                    return Ok(Content::Data);
                }
                self.skip_tags()?;
            }
            self.skip_tags()?;
        }
        Ok(if failed { Content::Error } else { Content::Empty })
    }

    fn skip(&mut self, length: usize) -> Result<(), Stop> {
        self.fields.bytes(length).map(drop)
    }

    fn skip_topic(&mut self, is_id: bool) -> Result<(), Stop> {
        if is_id { self.skip(16) } else { self.string().map(drop) }
    }

    fn skip_tags(&mut self) -> Result<(), Stop> {
        let count = if self.flexible { self.varint()? } else { 0 };
        for _ in 0..count {
            self.varint()?;
            let size = self.varint()?;
            self.skip(size)?;
        }
        Ok(())
    }

    fn varint(&mut self) -> Result<usize, Stop> {
        let mut value = 0;
        for shift in [0, 7, 14, 21, 28] {
            let byte = self.fields.u8()?;
            value |= usize::from(byte & 0x7f) << shift;
            if byte < 0x80 {
                return Ok(value);
            }
        }
        Err(Stop::Unknown)
    }

    /// Reads the length of an array or of records. Null counts as empty.
    fn length(&mut self) -> Result<usize, Stop> {
        if self.flexible {
            return Ok(self.varint()?.saturating_sub(1));
        }
        Ok(i32::from_be_bytes(self.fields.array()?).max(0) as usize)
    }

    fn string(&mut self) -> Result<String, Stop> {
        let length = if self.flexible {
            self.length()?
        } else {
            i16::from_be_bytes(self.fields.array()?).max(0) as usize
        };
        self.fields.bytes(length).map(lossy)
    }
}
