//! The client's account of its work.

pub(crate) mod cause;
pub(crate) mod problem;
pub(crate) mod problems;
pub(crate) mod report;

use crate::status::problem::Problem;
use crate::status::report::{Promise, Report};
use core::fmt;

/// The state of a client: its counts of records, its delivery guarantee, and what fails. [`Report`] is its summary.
///
/// ```
/// use kafka_edge::{Cause, ErrorCode, Kafka};
///
/// fn check(kafka: Kafka<'_>) {
///     // 12 taken, 9 delivered; metadata, topic alarms: TOPIC_AUTHORIZATION_FAILED (29)
///     println!("{}", kafka.status());
///     for problem in kafka.problems() {
///         if problem.cause() == Cause::Refused(ErrorCode::TopicAuthorizationFailed) {
///             println!("no ACL for {:?}", problem.topic());
///         }
///     }
/// }
/// ```
///
/// It contains copies of names, and takes about 600 bytes.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
#[non_exhaustive]
pub struct Status {
    /// The number of records taken, since the store was first used. A source that can be read again continues here
    /// after a restart.
    pub taken: u64,
    /// The number of records that no loss of power can take away, since they were in the store. It includes those that were
    /// delivered since.
    pub stored: u64,
    /// The number of records that were sent, and are not acknowledged yet.
    pub in_flight: u64,
    /// The number of records that the cluster has stored. After a start, it can be lower than before, until the client has
    /// asked the cluster.
    pub delivered: u64,
    /// The number of records that the cluster will never store: it refuses them, or the store has lost them.
    pub refused: u64,
    /// The promise for records that the client takes now.
    pub promise: Promise,
    /// The newest problem, if there is any. [`Kafka::problems`](crate::Kafka::problems) also returns the others.
    pub problem: Option<Problem>,
}

impl Status {
    pub(crate) fn new(report: Report, problem: Option<Problem>) -> Self {
        let Report { taken, stored, in_flight, delivered, refused, promise, .. } = report;
        Self { taken, stored, in_flight, delivered, refused, promise, problem }
    }

    /// Returns the number of records that are neither delivered nor refused.
    pub fn waiting(&self) -> u64 {
        Report::from(self).waiting()
    }
}

impl From<&Status> for Report {
    fn from(status: &Status) -> Self {
        let Status { taken, stored, in_flight, delivered, refused, promise, .. } = *status;
        let trouble = status.problem.as_ref().map(|problem| problem.cause().into());
        Self { taken, stored, in_flight, delivered, refused, promise, trouble }
    }
}

/// Shows the numbers of records that were taken, delivered and refused, and the problem.
impl fmt::Display for Status {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        Report { trouble: None, ..self.into() }.fmt(f)?;
        self.problem.iter().try_for_each(|problem| write!(f, "; {problem}"))
    }
}
