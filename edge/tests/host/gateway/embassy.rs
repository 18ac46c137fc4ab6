use core::cell::RefCell;
use embassy_net::{Stack, tcp::TcpSocket};
use embassy_time::{Duration, Instant, Timer, with_timeout};
use embedded_io_async::{Error, ErrorKind};
use kafka_codec::api;
use kafka_codec::exchange::{Brokers, End, Gateway, Site, Upstream};
use kafka_edge::{Connect, EmbassyTcp};

/// All tasks share one, made from `Brokers::new("kafka-1:9092,kafka-2:9092", 19_000)`.
pub struct Plant(pub RefCell<Brokers<'static, 4>>);

impl Site<4> for Plant {
    fn with_brokers<R>(&self, access: impl FnOnce(&mut Brokers<'_, 4>) -> R) -> R {
        access(&mut self.0.borrow_mut())
    }

    fn now_ms(&self) -> u64 {
        Instant::now().as_millis()
    }

    async fn sleep(&self, ms: u32) {
        Timer::after_millis(ms.into()).await
    }
}

/// Lets the gateway use a connector of `kafka-edge`: `EmbassyTcp`, or `Tls` around it.
pub struct Network<C>(pub C);

impl<C: Connect> Upstream for Network<C> {
    type Connection<'a>
        = C::Connection<'a>
    where
        C: 'a;

    async fn connect<'a>(
        &'a mut self,
        host: &'a str,
        port: u16,
    ) -> Result<Self::Connection<'a>, ErrorKind> {
        self.0.connect(host, port).await.map_err(|error| error.kind())
    }
}

/// Serves one client after the other on `port`. Clients know this device as `host`.
pub async fn connection(stack: Stack<'_>, plant: &Plant, host: &str, port: u16, log: impl Fn(End)) {
    let ([a, b, c, d], mut buffer) = (&mut [[0; 1024]; 4], [0; 4096]);
    let mut client = TcpSocket::new(stack, a, b);
    client.set_nagle_enabled(false);
    let mut network = Network(EmbassyTcp::new(stack, c, d));
    let mut gateway: Gateway = Gateway::new(api::find_api, host, &mut buffer)
        .only_topics(&|topic| topic.starts_with("plant."));
    loop {
        if client.accept(port).await.is_ok() {
            let end = gateway.serve(&mut client, port, &mut network, plant).await;
            log(end);
            match end.needs_reset() {
                true => client.abort(),
                false => client.close(),
            }
            _ = with_timeout(Duration::from_secs(2), client.flush()).await;
        }
        client.abort();
        network.0.close().await;
    }
}
