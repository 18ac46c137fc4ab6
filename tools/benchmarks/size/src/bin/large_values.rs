//! Calls each function that takes or returns a large value of its caller. The report measures the stack of each caller.
//!
//! The compiler removes some copies only for some shapes of a struct, or only in a function with one caller. So this image
//! has several shapes, and uses each of them in several places.
#![no_std]
#![no_main]

use core::hint::black_box;
use core::pin::{Pin, pin};
use core::task::{Context, Waker};
use kafka_codec::api::{elect_leaders::*, fetch::*, metadata::*, sync_group::*};
use kafka_codec::capture::heapless::{String, Vec};
use kafka_codec::capture::{Capture, TruncatedVec};
use kafka_codec::pinned::Nullable;
use kafka_codec::session::{Sent, io};
use kafka_codec::{AsyncConnection, Connection, Pinned, compose};
use size::serve::Socket;

type Kafka = Connection<'static, Socket<0>>;
type AsyncKafka = AsyncConnection<'static, Socket<0>>;
type Outcome = io::Result<(), embedded_io::ErrorKind>;

kafka_codec::capture! {
    #[derive(Default)] struct Small: MetadataResponse { brokers: Vec<Broker, 4>, topics: Vec<Topic, 1> }
    /// Many small elements.
    #[derive(Default)] struct Wide: MetadataResponse { brokers: TruncatedVec<Broker, 48>, controller_id: i32, topics: Vec<Topic, 20> }
    #[derive(Default)] struct Broker: MetadataResponseBroker { node_id: i32, host: String<96>, port: i32 }
    #[derive(Default)] struct Topic: MetadataResponseTopic { error_code: i16, partitions: Vec<Partition, 32> }
    #[derive(Default)] struct Partition: MetadataResponsePartition { partition_index: i32, leader_id: i32 }

    /// One large element within another.
    #[derive(Default)] struct Deep: FetchResponse { error_code: i16, responses: Vec<Fetched, 1> }
    #[derive(Default)] struct Fetched: FetchableTopicResponse { topic: String<32>, partitions: TruncatedVec<Data, 1> }
    #[derive(Default)] struct Data: PartitionData { high_watermark: i64, records: Option<Vec<u8, 10_000>> }

    /// Large fields without an array.
    #[derive(Default)] struct Flat: SyncGroupResponse { protocol_name: Option<String<5_000>>, assignment: TruncatedVec<u8, 5_000> }
}

/// Polls a future that is on the caller's stack, so that its size counts too.
#[inline(never)]
fn block_on(future: Pin<&mut impl Future>) {
    let mut future = black_box(future);
    while black_box(future.as_mut().poll(&mut Context::from_waker(Waker::noop()))).is_pending() {}
}

/// Defines functions that are linked, but not inlined into each other.
macro_rules! callers { ($(fn $name:ident $arguments:tt $(-> $result:ty)? $body:block)*) => {
    $(
        #[inline(never)]
        fn $name $arguments $(-> $result)? $body
    )*

    pub(super) fn link() {
        black_box(([$($name as *const ()),*], &SIZE));
    }
} }

macro_rules! shape {
    ($module:ident, $shape:ty) => {
        mod $module {
            use super::*;

            type Awaited = Sent<<$shape as Capture>::Of>;
            #[unsafe(export_name = stringify!($module))]
            static SIZE: [u8; size_of::<$shape>()] = [0; _];

            callers! {
                fn capture(kafka: &mut Kafka, sent: Awaited) -> Outcome {
                    let kept: $shape = kafka.capture(sent)?;
                    black_box(&kept);
                    Ok(())
                }
                fn capture_again(kafka: &mut Kafka, sent: Awaited) {
                    if let Ok(kept) = kafka.capture::<$shape>(sent) {
                        black_box(&kept);
                    }
                }
                fn capture_into(kafka: &mut Kafka, sent: Awaited, kept: &mut $shape) -> Outcome {
                    kafka.capture_into(sent, kept)
                }
                fn into_local(kafka: &mut Kafka, sent: Awaited) -> Outcome {
                    let mut kept = <$shape>::default();
                    kafka.capture_into(sent, black_box(&mut kept))
                }
                fn async_into_local(kafka: &mut AsyncKafka, sent: Awaited) {
                    block_on(pin!(async {
                        let mut kept = <$shape>::default();
                        kafka.capture_into(sent, black_box(&mut kept)).await
                    }));
                }
                fn async_capture(kafka: &mut AsyncKafka, sent: Awaited) {
                    block_on(pin!(async {
                        let kept: $shape = kafka.capture(sent).await?;
                        black_box(&kept);
                        io::Result::Ok(())
                    }));
                }
                fn async_capture_again(kafka: &mut AsyncKafka, sent: Awaited) {
                    block_on(pin!(async {
                        if let Ok(kept) = kafka.capture::<$shape>(sent).await {
                            black_box(&kept);
                        }
                    }));
                }
                fn async_capture_into(kafka: &mut AsyncKafka, sent: Awaited, kept: &mut $shape) {
                    block_on(pin!(kafka.capture_into(sent, kept)));
                }
                fn decode() -> Outcome {
                    let kept = <$shape>::decode(size::version(), size::input())?;
                    black_box(&kept);
                    Ok(())
                }
                fn captured() -> Outcome {
                    let mut decoder = <$shape>::decoder(size::version(), black_box(0))?;
                    decoder.push(size::input())?;
                    black_box(decoder.captured());
                    Ok(())
                }
                fn finish() -> Outcome {
                    let mut decoder = <$shape>::decoder(size::version(), black_box(0))?;
                    decoder.push(size::input())?;
                    let kept = decoder.finish()?;
                    black_box(&kept);
                    Ok(())
                }
                fn encode(kept: &$shape, buffer: &mut [u8]) {
                    _ = black_box(kept.encode(size::version(), buffer));
                }
            }
        }
    };
}
shape!(small, Small);
shape!(wide, Wide);
shape!(deep, Deep);
shape!(flat, Flat);

/// Arguments that own a large value, and one that borrows it.
mod owned {
    use super::*;

    type Large = [i32; 2_500];
    const ELECT: Pinned<ElectLeadersRequest<'_>, 1> = Pinned::NEWEST;
    #[unsafe(export_name = "owned")]
    static SIZE: [u8; size_of::<Large>()] = [0; _];

    macro_rules! request {
        ($partitions:expr) => {
            compose!(ElectLeadersRequest {
                topic_partitions: Nullable(Some([compose!(TopicPartitions {
                    partitions: $partitions
                })]))
            })
        };
    }

    callers! {
        fn borrowed(kafka: &mut AsyncKafka, large: &Large) {
            block_on(pin!(kafka.send_pinned(ELECT, request!(kafka_codec::Array::Items(large)))));
        }
        fn send_pinned(kafka: &mut Kafka, large: &Large) -> Outcome {
            kafka.send_pinned(ELECT, request!(*large)).map(drop)
        }
        fn async_send_pinned(kafka: &mut AsyncKafka, large: &Large) {
            block_on(pin!(kafka.send_pinned(ELECT, request!(*large))));
        }
        fn send(kafka: &mut Kafka, large: &Large) -> Outcome {
            kafka.send(&request!(*large)).map(drop)
        }
        fn upload(kafka: &mut Kafka, large: &Large) -> Outcome {
            kafka.upload(ELECT, request!(*large)).map(drop)
        }
        fn transport(large: &Large, incoming: &mut [u8], outgoing: &mut [u8]) {
            let mut kafka = Connection::new(*large, "", incoming, outgoing);
            black_box(&black_box(&mut kafka).restart(*large));
        }
    }
}

/// The entry point.
#[unsafe(no_mangle)]
pub extern "C" fn start() {
    small::link();
    wide::link();
    deep::link();
    flat::link();
    owned::link();
}
