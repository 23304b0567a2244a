//! Flow control, and when HTTP/2 connections are closed. The clock is virtual, and the client only does what a test tells it to.

use axum::response::IntoResponse;
use http_body_util::{BodyExt, Channel};
use tokio::io::{AsyncReadExt, AsyncWriteExt, DuplexStream, ReadHalf, WriteHalf};
use tokio::task::JoinHandle;
use tokio::task::coop::unconstrained;
use tokio::time::{Instant, advance, sleep, timeout};

use super::*;
use crate::http::response::sse::EVENT_STREAM;

/// What each client sends first, with an empty SETTINGS frame.
const PREFACE: &[u8] = b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0";

const DATA: u8 = 0;
const HEADERS: u8 = 1;
const RST_STREAM: u8 = 3;
const SETTINGS: u8 = 4;
const PING: u8 = 6;
const GOAWAY: u8 = 7;
const WINDOW_UPDATE: u8 = 8;

const END_STREAM: u8 = 1;
const END_HEADERS: u8 = 4;

/// Bytes of the response to `/long`: more than a client accepts at first.
const LONG: usize = 200_000;

/// A frame, and the seconds between the start of the connection and its arrival.
#[derive(Clone, Debug)]
struct Received {
    at: u64,
    kind: u8,
    stream: u32,
    payload: Vec<u8>,
}

#[derive(Default)]
struct Port {
    limits: ServeLimits,
    idle: IdleConnections,
    overload: Overload,
    queues: Queues,
}

struct Client {
    sending: WriteHalf<DuplexStream>,
    /// Ends with the connection, whose duration it returns in seconds.
    receiving: JoinHandle<(Vec<Received>, u64)>,
    /// Dropping it stops the server.
    stop: Option<watch::Sender<()>>,
}

async fn answer(request: Request<Body>) -> Response {
    match request.uri().path() {
        "/" => "short".into_response(),
        "/long" => vec![b'x'; LONG].into_response(),
        "/count" => count_later(request.into_body()).await.into_response(),
        "/events" => events().into_response(),
        "/busy" => {
            advance(Duration::from_millis(700)).await;
            "late".into_response()
        }
        _ => pending().await,
    }
}

impl Client {
    async fn connect(first: &[u8]) -> Self {
        Self::connect_to(Arc::default(), first).await
    }

    async fn connect_to(port: Arc<Port>, first: &[u8]) -> Self {
        let (client, server) = tokio::io::duplex(1 << 20);
        let (stop, stopped) = watch::channel(());
        tokio::spawn(async move {
            let Port { limits, idle, overload, queues } = &*port;
            serve(server, None, answer, Shared { limits, idle, overload, queues }, stopped).await;
        });
        let (receiving, mut sending) = tokio::io::split(client);
        sending.write_all(first).await.unwrap();
        Self { sending, receiving: tokio::spawn(receive(receiving)), stop: Some(stop) }
    }

    async fn send(&mut self, kind: u8, flags: u8, stream: u16, payload: &[u8]) {
        let length = u8::try_from(payload.len()).unwrap();
        let [high, low] = stream.to_be_bytes();
        let head = [0, 0, length, kind, flags, 0, 0, high, low];
        self.sending.write_all(&[&head, payload].concat()).await.unwrap();
    }

    async fn get(&mut self, stream: u16, path: &str) {
        self.request(stream, path, END_STREAM).await;
    }

    /// Sends a request whose body has `frames` frames with this payload, and no end yet.
    async fn upload(&mut self, stream: u16, path: &str, payload: &[u8], frames: usize) {
        self.request(stream, path, 0).await;
        for _ in 0..frames {
            // Without yielding, so that all frames wait in the socket together.
            unconstrained(self.send(DATA, 0, stream, payload)).await;
        }
    }

    /// Connects, and acknowledges the server's settings, which enlarge the window.
    async fn with_settings() -> Self {
        let mut client = Self::connect(PREFACE).await;
        sleep(Duration::from_millis(1)).await;
        client.send(SETTINGS, 1, 0, b"").await;
        client
    }

    async fn request(&mut self, stream: u16, path: &str, flags: u8) {
        // GET, https, an authority and the path, compressed as in RFC 7541.
        let head = [0x82, 0x87, 0x41, 1, b't', 0x04, u8::try_from(path.len()).unwrap()];
        self.send(HEADERS, END_HEADERS | flags, stream, &[&head, path.as_bytes()].concat()).await;
    }

    /// Waits until the server closes the connection.
    async fn closed(self) -> (Vec<Received>, u64) {
        let received = timeout(Duration::from_secs(3_600), self.receiving).await;
        received.expect("the connection stays open").unwrap()
    }
}

/// Reads the body after 5 seconds, as if the disk were slow. Returns its bytes and its pieces.
async fn count_later(mut body: Body) -> String {
    sleep(Duration::from_secs(5)).await;
    let mut pieces = Vec::new();
    while let Some(frame) = body.frame().await {
        pieces.push(frame.unwrap().into_data().unwrap().len());
    }
    format!("{} in {}", pieces.iter().sum::<usize>(), pieces.len())
}

/// An event stream that ends with one event after 40 seconds.
fn events() -> impl IntoResponse {
    let (mut sender, body) = Channel::<Bytes>::new(1);
    tokio::spawn(async move {
        sleep(Duration::from_secs(40)).await;
        sender.send_data("event".into()).await
    });
    ([("content-type", EVENT_STREAM)], Body::new(body))
}

/// The body of the response on a stream.
fn body(received: &[Received], stream: u32) -> String {
    let frames = received.iter().filter(|frame| frame.kind == DATA && frame.stream == stream);
    String::from_utf8(frames.flat_map(|frame| frame.payload.clone()).collect()).unwrap()
}

async fn receive(mut stream: ReadHalf<DuplexStream>) -> (Vec<Received>, u64) {
    let start = Instant::now();
    let mut received = Vec::new();
    let mut head = [0; 9];
    while stream.read_exact(&mut head).await.is_ok() {
        let mut payload = vec![0; u32::from_be_bytes([0, head[0], head[1], head[2]]) as usize];
        stream.read_exact(&mut payload).await.unwrap();
        let stream = u32::from_be_bytes([head[5], head[6], head[7], head[8]]);
        received.push(Received { at: start.elapsed().as_secs(), kind: head[3], stream, payload });
    }
    (received, start.elapsed().as_secs())
}

/// The seconds at which frames of this kind arrived.
fn times(received: &[Received], kind: u8) -> Vec<u64> {
    received.iter().filter(|frame| frame.kind == kind).map(|frame| frame.at).collect()
}

#[tokio::test(start_paused = true)]
async fn a_new_connection_without_a_request_is_closed_after_the_time_for_a_head() {
    for first in [&b""[..], &PREFACE[..10], PREFACE] {
        let (received, closed) = Client::connect(first).await.closed().await;
        assert_eq!(closed, 10, "{first:?}");
        let told = times(&received, GOAWAY);
        assert_eq!(told, if first == PREFACE { vec![10] } else { vec![] });
    }
}

#[tokio::test(start_paused = true)]
async fn an_idle_connection_is_closed_after_the_idle_time_and_not_before() {
    let mut client = Client::connect(PREFACE).await;
    client.get(1, "/").await;
    // This client answers no pings, so there must be none before the end.
    sleep(Duration::from_secs(70)).await;
    client.get(3, "/").await;
    let (received, closed) = client.closed().await;
    assert_eq!(times(&received, HEADERS), [0, 70]);
    assert_eq!((times(&received, GOAWAY), times(&received, PING)), (vec![145], vec![145]));
    assert_eq!(closed, 150);
}

#[tokio::test(start_paused = true)]
async fn a_stopping_server_still_answers_and_does_not_wait_for_silent_clients() {
    let mut client = Client::connect(PREFACE).await;
    client.stop = None;
    sleep(Duration::from_secs(1)).await;
    // The client sent this before it knew.
    client.get(1, "/").await;
    let (received, closed) = client.closed().await;
    assert_eq!((times(&received, GOAWAY), times(&received, HEADERS)), (vec![0], vec![1]));
    assert_eq!(closed, 6);
}

#[tokio::test(start_paused = true)]
async fn a_client_that_is_gone_during_a_request_is_noticed() {
    let mut client = Client::connect(PREFACE).await;
    client.get(1, "/").await;
    sleep(Duration::from_secs(60)).await;
    client.get(3, "/endless").await;
    let (received, closed) = client.closed().await;
    assert_eq!((times(&received, PING), closed), (vec![90], 110));
}

#[tokio::test(start_paused = true)]
async fn a_slow_client_gets_the_whole_response() {
    let mut client = Client::connect(PREFACE).await;
    client.get(1, "/long").await;
    for _ in 0..3 {
        sleep(Duration::from_secs(25)).await;
        for stream in [0, 1] {
            client.send(WINDOW_UPDATE, 0, stream, &50_000_u32.to_be_bytes()).await;
        }
    }
    let (received, closed) = client.closed().await;
    let data = received.iter().filter(|frame| frame.kind == DATA).map(|frame| frame.payload.len());
    assert_eq!((data.sum::<usize>(), closed), (LONG, 155));
}

#[tokio::test(start_paused = true)]
async fn a_paused_response_is_cancelled_and_the_connection_stays_open() {
    let mut client = Client::connect(PREFACE).await;
    client.send(WINDOW_UPDATE, 0, 0, &1_000_000_u32.to_be_bytes()).await;
    client.get(1, "/long").await;
    // A byte now and then does not keep the response.
    sleep(Duration::from_secs(20)).await;
    client.send(WINDOW_UPDATE, 0, 1, &1_u32.to_be_bytes()).await;
    sleep(Duration::from_secs(20)).await;
    client.get(3, "/").await;
    let (received, _) = client.closed().await;
    assert_eq!(times(&received, RST_STREAM), [30]);
    assert_eq!(body(&received, 1).len(), 65_536);
    assert_eq!(body(&received, 3), "short");
}

#[tokio::test(start_paused = true)]
async fn small_frames_are_joined_and_the_window_reopens_when_the_handler_reads() {
    for (bytes, expected, updates) in [(1, "20000 in 2", None), (32, "640000 in 40", Some(5))] {
        let mut client = Client::with_settings().await;
        client.upload(1, "/count", &vec![b'x'; bytes], 20_000).await;
        sleep(Duration::from_secs(6)).await;
        client.send(DATA, END_STREAM, 1, b"").await;
        let (received, _) = client.closed().await;
        assert_eq!(body(&received, 1), expected);
        let update = received.iter().find(|frame| frame.kind == WINDOW_UPDATE && frame.stream == 1);
        assert_eq!(update.map(|frame| frame.at), updates);
    }
}

#[tokio::test(start_paused = true)]
async fn unread_bodies_use_up_neither_the_connection_nor_its_window() {
    let mut client = Client::with_settings().await;
    for stream in [1, 3, 5] {
        // Each body takes more than half of the window.
        client
            .upload(stream, if stream == 1 { "/" } else { "/endless" }, &[b'x'; 100], 6_000)
            .await;
        sleep(Duration::from_secs(1)).await;
        client.send(RST_STREAM, 0, stream, &8_u32.to_be_bytes()).await;
        sleep(Duration::from_secs(1)).await;
    }
    client.get(7, "/").await;
    let (received, _) = client.closed().await;
    assert_eq!([body(&received, 1), body(&received, 7)], ["short", "short"]);
}

#[tokio::test(start_paused = true)]
async fn a_client_with_many_event_streams_keeps_them_and_is_sent_to_a_new_connection() {
    let mut client = Client::with_settings().await;
    for number in 1..EVENT_STREAMS_MAX {
        client.get(number as u16 * 2 - 1, "/events").await;
    }
    client.get(1_001, "/").await;
    sleep(Duration::from_secs(2)).await;
    client.get(1_003, "/events").await;
    let (received, _) = client.closed().await;
    assert_eq!(body(&received, 1_001), "short");
    assert_eq!(times(&received, GOAWAY), [2]);
    let events = received.iter().filter(|frame| frame.payload == b"event");
    assert_eq!(events.count(), EVENT_STREAMS_MAX);
}

#[tokio::test(start_paused = true)]
async fn a_client_that_expects_100_continue_gets_it_when_the_handler_wants_the_body() {
    let mut client = Client::with_settings().await;
    for (stream, path) in [(1, "/count"), (3, "/")] {
        // As in `Client::request`, and then `expect`, which is header 35 of RFC 7541.
        let start = [0x82, 0x87, 0x41, 1, b't', 0x04, u8::try_from(path.len()).unwrap()];
        let head = [&start, path.as_bytes(), &[0x0f, 35 - 15, 12], b"100-continue"].concat();
        client.send(HEADERS, END_HEADERS, stream, &head).await;
    }
    sleep(Duration::from_secs(7)).await;
    client.send(DATA, END_STREAM, 1, b"body").await;
    let (received, _) = client.closed().await;
    let times_of_heads = |stream| {
        let heads = received.iter().filter(|frame| frame.kind == HEADERS && frame.stream == stream);
        heads.map(|frame| frame.at).collect::<Vec<_>>()
    };
    assert_eq!((times_of_heads(1), times_of_heads(3)), (vec![5, 7], vec![0]));
    assert_eq!(body(&received, 1), "4 in 1");
}

#[tokio::test(start_paused = true)]
async fn slow_reads_are_refused_only_if_more_wait_than_one_connection_can_carry() {
    for (reads_of_clients, is_overload) in
        [(&[256][..], false), (&[250, 20], false), (&[250, 250], true)]
    {
        let port = Arc::<Port>::default();
        let mut clients = Vec::new();
        for &reads in reads_of_clients {
            let mut client = unconstrained(Client::connect_to(port.clone(), PREFACE)).await;
            for number in 0..reads {
                let path = if number == 0 { "/busy" } else { "/" };
                unconstrained(client.get(2 * number + 1, path)).await;
            }
            clients.push(client);
        }
        sleep(Duration::from_secs(5)).await;
        assert_eq!(port.overload.has_late_requests(), is_overload, "{reads_of_clients:?}");
        for (client, &reads) in clients.into_iter().zip(reads_of_clients) {
            let (received, _) = client.closed().await;
            let refusals = times(&received, RST_STREAM).len();
            assert_eq!(times(&received, HEADERS).len() + refusals, usize::from(reads));
            assert_eq!(refusals > 0, is_overload, "{reads_of_clients:?}");
        }
        assert_eq!(port.queues.waiting.get(), 0);
    }
}

#[tokio::test(start_paused = true)]
async fn late_reads_are_refused_before_writes_and_the_next_connections_are_narrow() {
    let port = Arc::<Port>::default();
    let mut client = Client::connect_to(port.clone(), PREFACE).await;
    let _of_other_clients = vec![port.queues.waiting.clone(); STREAMS_MAX as usize];
    // The workers have room for these 64 requests, of which the first takes long.
    for stream in (1..128).step_by(2) {
        unconstrained(client.get(stream, if stream == 1 { "/busy" } else { "/" })).await;
    }
    unconstrained(client.get(129, "/")).await;
    // POST, https, an authority and the path "/".
    let post = [0x83, 0x87, 0x41, 1, b't', 0x84];
    unconstrained(client.send(HEADERS, END_HEADERS | END_STREAM, 131, &post)).await;
    let (received, _) = client.closed().await;
    let resets = received.iter().filter(|frame| frame.kind == RST_STREAM);
    let resets: Vec<(_, u32)> =
        resets.map(|frame| (frame.stream, frame.payload[3].into())).collect();
    assert_eq!(resets, [(129, u32::from(Reason::REFUSED_STREAM))]);
    assert_eq!(body(&received, 131), "short");
    assert_eq!(times(&received, GOAWAY), [0]);

    for streams_max in [NARROW_STREAMS_MAX, STREAMS_MAX] {
        // Each of these connections is closed after ten seconds.
        let (received, _) = Client::connect_to(port.clone(), PREFACE).await.closed().await;
        let setting = [&[0, 3], &streams_max.to_be_bytes()[..]].concat();
        assert!(received[0].payload.chunks(6).any(|it| it == setting), "{streams_max}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_connection_gives_way_at_once_but_only_while_it_is_idle() {
    let port = Arc::<Port>::default();
    let mut client = Client::connect_to(port.clone(), PREFACE).await;
    client.get(1, "/events").await;
    sleep(Duration::from_secs(20)).await;
    assert!(!port.idle.close_one(Duration::ZERO));
    sleep(Duration::from_secs(25)).await;
    assert!(port.idle.close_one(Duration::ZERO));
    let (received, closed) = client.closed().await;
    assert_eq!((times(&received, GOAWAY), closed), (vec![45], 45));
}
