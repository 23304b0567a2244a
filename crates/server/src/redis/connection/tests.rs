//! The queue of replies has limits, and a client that takes no replies is disconnected.

use std::future::pending;
use std::net::Ipv4Addr;

use super::*;
use crate::fuzz::Service;
use crate::presence::Presence;
use crate::redis::Clients;

/// Sends commands and never reads. Returns how many bytes the node took before it closed the connection, and its error.
async fn send_only(service: &Service) -> (usize, io::Error) {
    let address = (Ipv4Addr::LOCALHOST, 0).into();
    let client = Clients::default().connect(1, address, address);
    let session = Session::new(service.api().clone(), client, Presence::Assumed);
    let (mut client, stream) = tokio::io::duplex(READ_BYTES);
    let served = tokio::spawn(serve(stream, session, pending()));
    let text = "x".repeat(10_000);
    let echo = format!("*2\r\n$4\r\nECHO\r\n${}\r\n{text}\r\n", text.len());
    let mut sent = 0;
    while client.write_all(echo.as_bytes()).await.is_ok() {
        sent += echo.len();
    }
    (sent, served.await.unwrap().unwrap_err())
}

#[tokio::test(start_paused = true)]
async fn a_client_that_takes_no_replies_is_disconnected_at_the_limit() {
    let service = Service::new();
    let metrics = &service.api().metrics.redis;
    let (sent, error) = send_only(&service).await;
    assert_eq!(error.kind(), io::ErrorKind::TimedOut);
    assert!((QUEUE_BYTES_MAX..QUEUE_BYTES_MAX + (1 << 18)).contains(&sent), "{sent}");
    assert_eq!(metrics.stalled.get(), 1);

    let other = &mut QueuedBytes::new(metrics);
    assert_eq!(other.total(), 0, "the memory of the queue is still counted");
    other.set(queues_bytes_max(u64::MAX) as usize);
    let (sent, _) = send_only(&service).await;
    assert!((REPLY_BYTES_MAX..REPLY_BYTES_MAX + (1 << 18)).contains(&sent), "{sent}");
    service.stop();
}
