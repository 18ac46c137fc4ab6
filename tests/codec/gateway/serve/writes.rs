//! A write or flush that fails or is cancelled is the last on its transport, since TLS could use a nonce again.

use super::*;
use embedded_io_async::ErrorKind;
use std::future::pending;

/// The plan by which a transport fails.
#[derive(Clone, Copy, Default)]
pub(super) struct Fault {
    /// The number of writes and flushes that succeed before the one with this error. With `TimedOut`, that one waits for ever.
    plan: Option<(usize, ErrorKind)>,
    has_happened: bool,
}

impl Fault {
    /// Begins a write or flush, which has to await the result.
    pub(super) fn call(&mut self) -> impl Future<Output = Result<(), ErrorKind>> + use<> {
        assert!(!self.has_happened, "a write follows one that has not finished");
        let plan = self.plan;
        self.plan = plan.and_then(|(calls, kind)| Some((calls.checked_sub(1)?, kind)));
        self.has_happened = matches!(plan, Some((0, _)));
        async move {
            match plan {
                Some((0, ErrorKind::TimedOut)) => pending().await,
                Some((0, kind)) => Err(kind),
                _ => Ok(()),
            }
        }
    }
}

/// Returns a fault of each kind at each of the first calls.
pub(super) fn faults(calls: usize) -> impl Iterator<Item = (Fault, ErrorKind)> {
    [ErrorKind::TimedOut, ErrorKind::Interrupted, ErrorKind::Other].into_iter().flat_map(
        move |kind| {
            (0..calls)
                .map(move |calls| (Fault { plan: Some((calls, kind)), has_happened: false }, kind))
        },
    )
}

fn script() -> Client {
    let requests = [api_versions(), record(0), metadata_request(12), record(1), record(0)];
    Client::sending(vec![requests.concat(); 3])
}

#[test]
fn a_broker_gets_nothing_after_a_write_that_does_not_finish() {
    for password in [None, Some("open sesame")] {
        for (fault, kind) in faults(60) {
            let world = World::new("b1", &[1]);
            world.password.set(password);
            world.cluster().password = password;
            world.cluster().fault = fault;
            assert_eq!(world.serve(FIRST, script()).end, End::Broker(kind));
        }
    }
}

#[test]
fn a_client_gets_nothing_after_a_write_that_does_not_finish() {
    for (fault, kind) in faults(10) {
        let mut client = script().staying();
        client.fault = fault;
        assert_eq!(World::new("b1", &[1]).serve(FIRST, client).end, End::Client(kind));
    }
}
