//! Limits the rate at which a client may fetch.

use crate::admin::Socket;
use crate::cluster::{Cluster, wait_for};
use kafka_codec::api::alter_client_quotas::request::{EntityData, EntryData, OpData};
use kafka_codec::api::alter_client_quotas::{AlterClientQuotasRequest, AlterClientQuotasResponse};
use kafka_codec::api::describe_client_quotas::{
    DescribeClientQuotasRequest, DescribeClientQuotasResponse,
};

/// Sets `consumer_byte_rate` for a client id, and waits until each broker has it. No other quota may have that value.
pub(crate) fn limit_fetches(cluster: &Cluster, client_id: &str, bytes_per_second: u32) {
    let entity_name = Some(client_id);
    let entity = [EntityData { entity_type: "client-id", entity_name, ..Default::default() }];
    let value = f64::from(bytes_per_second);
    let ops = [OpData { key: "consumer_byte_rate", value, ..Default::default() }];
    let entries =
        [EntryData { entity: (&entity).into(), ops: (&ops).into(), ..Default::default() }];
    let request = AlterClientQuotasRequest { entries: (&entries).into(), ..Default::default() };
    let mut socket = Socket::open(cluster.address());
    let response: AlterClientQuotasResponse<'_> = socket.call(1, &request);
    assert!(response.entries.iter().all(|result| result.error_code == 0), "{response:?}");

    for broker in &cluster.brokers {
        let mut socket = Socket::open(&broker.address);
        wait_for("the quota", || {
            let response: DescribeClientQuotasResponse<'_> =
                socket.call(1, &DescribeClientQuotasRequest::default());
            let mut quotas = response.entries?.iter().flat_map(|entry| entry.values);
            quotas.any(|quota| quota.value == value).then_some(())
        });
    }
}
