//! Lets stock clients join the site in real time. They share the stack of one local computer.

use crate::cloud::{SOCKET_BUFFER, UP, bridge, retry};
use crate::devices;
use crate::network::{ENTRANCE, address};
use crate::site::{MAX_BROKERS, Site};
use embassy_net::Stack;
use embassy_net::tcp::TcpSocket;
use embassy_time::{Duration, Timer, with_timeout};
use std::collections::HashSet;
use std::net::{Ipv4Addr, TcpListener, TcpStream};
use std::sync::mpsc::{TryRecvError, channel};

pub async fn run(site: &'static Site) {
    Timer::after_millis(200).await;
    if !site.setup.is_direct && site.logged(&format!(":{}", site.setup.port)) == 0 {
        eprintln!("`port` differs from `first_port` in the settings");
        std::process::exit(2);
    }
    let computer = site.add_node::<512>();
    for port in site.setup.port..=site.setup.port + MAX_BROKERS {
        let listener = match TcpListener::bind((Ipv4Addr::LOCALHOST, port)) {
            Ok(listener) => listener,
            Err(error) => {
                eprintln!("cannot listen on port {port}: {error}");
                std::process::exit(1)
            }
        };
        listener.set_nonblocking(true).unwrap();
        site.spawn(async move {
            while let Ok((stream, _)) = retry(|| listener.accept()).await {
                site.spawn(connect(computer, stream, port));
            }
        });
    }
    if site.setup.sensors + site.setup.edges > 0 {
        site.spawn(async { _ = devices::run(site, site.setup.seconds).await });
    }
    let (sender, commands) = channel();
    std::thread::spawn(move || {
        std::io::stdin().lines().map_while(Result::ok).try_for_each(|line| sender.send(line))
    });
    println!("ready");
    loop {
        match commands.try_recv().as_deref() {
            Ok(command @ ("down" | "up")) => {
                site.network.borrow_mut().link.set_down(command == "down")
            }
            Ok("report") => {
                let values: Vec<_> = (0..site.cluster.partitions(UP))
                    .flat_map(|it| site.cluster.values(UP, it))
                    .collect();
                println!(
                    "{} records, {} distinct, {} handshakes, {} bytes",
                    values.len(),
                    values.iter().collect::<HashSet<_>>().len(),
                    site.handshakes(),
                    site.network.borrow().link.bytes
                );
            }
            Ok(other) => eprintln!("there is no command {other:?}"),
            Err(TryRecvError::Empty) => Timer::after_millis(50).await,
            Err(TryRecvError::Disconnected) => return,
        }
    }
}

async fn connect(computer: Stack<'_>, stream: TcpStream, port: u16) {
    stream.set_nonblocking(true).unwrap();
    stream.set_nodelay(true).unwrap();
    let (mut incoming, mut outgoing) = (vec![0; SOCKET_BUFFER], vec![0; SOCKET_BUFFER]);
    let mut socket = TcpSocket::new(computer, &mut incoming, &mut outgoing);
    if with_timeout(Duration::from_secs(30), socket.connect((address(ENTRANCE), port))).await
        == Ok(Ok(()))
    {
        bridge(&mut socket, stream).await;
    }
}
