//! Defines "visit": a checksum over the values of all fields. All codecs share this code, so equal
//! sums prove equal work. The sum is cheap, so that most of the measured work is decoding. It adds
//! numbers, the length and the first and last byte of strings and bytes, and the two halves of
//! uuids.

use kafka_codec::Uuid;

/// A sum of values.
#[derive(Clone, Copy, Default)]
pub struct Sum(pub u64);

impl Sum {
    /// Adds a number.
    #[inline(always)]
    pub fn number(&mut self, value: i64) {
        self.0 = self.0.wrapping_add(value as u64);
    }

    /// Adds bytes.
    #[inline(always)]
    pub fn bytes(&mut self, bytes: &[u8]) {
        if let [first, .., last] = bytes {
            self.number(bytes.len() as i64 + i64::from(*first) + i64::from(*last));
        }
    }

    /// Adds a uuid.
    #[inline(always)]
    pub fn uuid(&mut self, uuid: [u8; 16]) {
        let value = u128::from_be_bytes(uuid);
        self.0 = self.0.wrapping_add(value as u64).wrapping_add((value >> 64) as u64);
    }
}

/// A value that can be added to a sum.
pub trait Visit {
    /// Adds the value.
    fn visit(&self, sum: &mut Sum);
}

macro_rules! values { ($($t:ty: |$sum:ident, $value:ident| $add:expr;)*) => { $(
    impl Visit for $t {
        #[inline(always)]
        fn visit(&self, $sum: &mut Sum) {
            let $value = self;
            $add
        }
    }
)* } }
values! {
    bool: |sum, value| sum.number(i64::from(*value));
    i8: |sum, value| sum.number(i64::from(*value));
    i16: |sum, value| sum.number(i64::from(*value));
    i32: |sum, value| sum.number(i64::from(*value));
    i64: |sum, value| sum.number(*value);
    str: |sum, value| sum.bytes(value.as_bytes());
    String: |sum, value| sum.bytes(value.as_bytes());
    [u8]: |sum, value| sum.bytes(value);
    [u8; 16]: |sum, value| sum.uuid(*value);
    Uuid: |sum, value| sum.uuid(value.0);
}

impl<T: Visit + ?Sized> Visit for &T {
    #[inline(always)]
    fn visit(&self, sum: &mut Sum) {
        (**self).visit(sum);
    }
}

/// Null counts as 1.
impl<T: Visit> Visit for Option<T> {
    #[inline(always)]
    fn visit(&self, sum: &mut Sum) {
        match self {
            Some(value) => value.visit(sum),
            None => sum.number(1),
        }
    }
}

/// Iterates over an array of any codec, or over one of this codec with a pinned version.
#[macro_export]
macro_rules! elements {
    ($array:expr) => {
        $array.iter()
    };
    ($array:expr, $pinned:expr) => {
        $pinned.iter($array).expect("decoded in this version")
    };
}

/// Sums a MetadataResponse v12 of any codec, whose fields have the same names.
#[macro_export]
macro_rules! visit_metadata {
    ($body:expr $(; $pinned:expr)?) => {{
        let (body, mut sum) = ($body, $crate::visit::Sum::default());
        body.throttle_time_ms.visit(&mut sum);
        for broker in $crate::elements!(body.brokers $(, $pinned)?) {
            broker.node_id.visit(&mut sum);
            broker.host.visit(&mut sum);
            broker.port.visit(&mut sum);
            broker.rack.visit(&mut sum);
        }
        body.cluster_id.visit(&mut sum);
        body.controller_id.visit(&mut sum);
        for topic in $crate::elements!(body.topics $(, $pinned)?) {
            topic.error_code.visit(&mut sum);
            topic.name.visit(&mut sum);
            topic.topic_id.visit(&mut sum);
            topic.is_internal.visit(&mut sum);
            for partition in $crate::elements!(topic.partitions $(, $pinned)?) {
                partition.error_code.visit(&mut sum);
                partition.partition_index.visit(&mut sum);
                partition.leader_id.visit(&mut sum);
                partition.leader_epoch.visit(&mut sum);
                $crate::elements!(partition.replica_nodes $(, $pinned)?).for_each(|node| node.visit(&mut sum));
                $crate::elements!(partition.isr_nodes $(, $pinned)?).for_each(|node| node.visit(&mut sum));
                $crate::elements!(partition.offline_replicas $(, $pinned)?).for_each(|node| node.visit(&mut sum));
            }
            topic.topic_authorized_operations.visit(&mut sum);
        }
        sum.0
    }};
}

/// Sums an ApiVersionsResponse v3 without tagged fields.
#[macro_export]
macro_rules! visit_api_versions {
    ($body:expr $(; $pinned:expr)?) => {{
        let (body, mut sum) = ($body, $crate::visit::Sum::default());
        body.error_code.visit(&mut sum);
        for key in $crate::elements!(body.api_keys $(, $pinned)?) {
            key.api_key.visit(&mut sum);
            key.min_version.visit(&mut sum);
            key.max_version.visit(&mut sum);
        }
        body.throttle_time_ms.visit(&mut sum);
        sum.0
    }};
}

/// Sums a ProduceRequest v9. Records count by their length.
#[macro_export]
macro_rules! visit_produce {
    ($body:expr, $length:expr $(; $pinned:expr)?) => {{
        let (body, mut sum) = ($body, $crate::visit::Sum::default());
        body.transactional_id.visit(&mut sum);
        body.acks.visit(&mut sum);
        body.timeout_ms.visit(&mut sum);
        for topic in $crate::elements!(body.topic_data $(, $pinned)?) {
            topic.name.visit(&mut sum);
            for partition in $crate::elements!(topic.partition_data $(, $pinned)?) {
                partition.index.visit(&mut sum);
                sum.number($length(&partition.records) as i64);
            }
        }
        sum.0
    }};
}

/// Sums a FindCoordinatorResponse v4.
#[macro_export]
macro_rules! visit_find_coordinator {
    ($body:expr $(; $pinned:expr)?) => {{
        let (body, mut sum) = ($body, $crate::visit::Sum::default());
        body.throttle_time_ms.visit(&mut sum);
        for coordinator in $crate::elements!(body.coordinators $(, $pinned)?) {
            coordinator.key.visit(&mut sum);
            coordinator.node_id.visit(&mut sum);
            coordinator.host.visit(&mut sum);
            coordinator.port.visit(&mut sum);
            coordinator.error_code.visit(&mut sum);
            coordinator.error_message.visit(&mut sum);
        }
        sum.0
    }};
}

/// Sums a ConsumerProtocolSubscription v3.
#[macro_export]
macro_rules! visit_subscription {
    ($body:expr $(; $pinned:expr)?) => {{
        let (body, mut sum) = ($body, $crate::visit::Sum::default());
        $crate::elements!(body.topics $(, $pinned)?).for_each(|topic| topic.visit(&mut sum));
        body.user_data.visit(&mut sum);
        for owned in $crate::elements!(body.owned_partitions $(, $pinned)?) {
            owned.topic.visit(&mut sum);
            $crate::elements!(owned.partitions $(, $pinned)?).for_each(|partition| partition.visit(&mut sum));
        }
        body.generation_id.visit(&mut sum);
        body.rack_id.visit(&mut sum);
        sum.0
    }};
}

/// Adds a field of any codec to `$sum`. The last argument describes the field:
///
/// - nothing or `_` for a plain value, and the name of a function that returns their length for records;
/// - `{ name, name: description }` for a structure, and `[description]` for an array;
/// - `(nullable description)` for a structure or an array that may be null.
#[macro_export]
macro_rules! visit_field {
    ($sum:ident, $value:expr $(, _)?) => {
        $value.visit(&mut $sum)
    };
    ($sum:ident, $value:expr, $length:ident) => {
        $sum.number($length(&$value) as i64)
    };
    ($sum:ident, $value:expr, { $($name:ident $(: $field:tt)?),* }) => {{
        $($crate::visit_field!($sum, $value.$name $(, $field)?);)*
    }};
    ($sum:ident, $value:expr, [$element:tt]) => {
        for element in $value.iter() {
            $crate::visit_field!($sum, element, $element);
        }
    };
    ($sum:ident, $value:expr, (nullable $present:tt)) => {
        match &$value {
            Some(present) => $crate::visit_field!($sum, present, $present),
            None => $sum.number(1),
        }
    };
}
