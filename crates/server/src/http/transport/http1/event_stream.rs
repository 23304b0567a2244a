//! Sends the body of an event stream without hyper.
//!
//! hyper keeps two buffers of 8 KiB for each connection, which would be most of a reader's memory. A stream needs neither,
//! because it is the last response of its connection.

use std::io;

use axum::body::Body;
use axum::http::header::CONNECTION;
use axum::http::{HeaderValue, Version};
use axum::response::Response;
use bytes::{Buf, Bytes};
use futures_util::stream::pending;
use http_body_util::BodyExt;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};

/// The body of an event stream.
pub(super) struct EventStream {
    body: Body,
    /// HTTP/1.0 has no chunks. There, the body ends with the connection.
    is_chunked: bool,
}

impl EventStream {
    /// Takes the body out of a response, so that hyper sends only the head.
    pub(super) fn take(response: &mut Response, version: Version) -> Self {
        response.headers_mut().insert(CONNECTION, HeaderValue::from_static("close"));
        let nothing = Body::from_stream(pending::<Result<Bytes, !>>());
        let body = std::mem::replace(response.body_mut(), nothing);
        Self { body, is_chunked: version != Version::HTTP_10 }
    }

    /// Sends the events until the stream ends, or until the client closes its side of the connection.
    pub(super) async fn send(
        mut self,
        client: &mut (impl AsyncRead + AsyncWrite + Unpin),
    ) -> io::Result<()> {
        // If the client sends more, the node stops reading. The node then notices a disconnect only when it writes.
        let mut is_silent = true;
        loop {
            let frame = tokio::select! {
                biased;
                frame = self.body.frame() => frame,
                byte = client.read_u8(), if is_silent => {
                    byte?;
                    is_silent = false;
                    continue;
                }
            };
            let Some(frame) = frame else { break };
            let text = frame.map_err(io::Error::other)?.into_data().unwrap_or_default();
            if !text.is_empty() {
                write(client, text, self.is_chunked).await?;
            }
        }
        // An empty chunk ends the body.
        write(client, Bytes::new(), self.is_chunked).await?;
        client.shutdown().await
    }
}

async fn write(
    client: &mut (impl AsyncWrite + Unpin),
    text: Bytes,
    is_chunked: bool,
) -> io::Result<()> {
    let (start, end) =
        if is_chunked { (format!("{:X}\r\n", text.len()), "\r\n") } else { (String::new(), "") };
    let mut chunk = Buf::chain(start.as_bytes(), text).chain(end.as_bytes());
    client.write_all_buf(&mut chunk).await?;
    client.flush().await
}

#[cfg(test)]
mod tests {
    use futures_util::stream::iter;
    use tokio::io::duplex;

    use super::*;

    #[tokio::test]
    async fn events_are_chunks_unless_the_client_has_http_1_0() {
        let chunked = "A\r\ndata: 12\n\n\r\n3\r\n:\n\n\r\n0\r\n\r\n";
        for (version, expected) in
            [(Version::HTTP_11, chunked), (Version::HTTP_10, "data: 12\n\n:\n\n")]
        {
            let texts = ["data: 12\n\n", "", ":\n\n"].map(Ok::<_, !>);
            let mut response = Response::new(Body::from_stream(iter(texts)));
            let (mut client, mut node) = duplex(64);
            EventStream::take(&mut response, version).send(&mut node).await.unwrap();
            let mut received = String::new();
            client.read_to_string(&mut received).await.unwrap();
            assert_eq!(received, expected);
        }
    }

    #[tokio::test]
    async fn the_end_of_the_clients_side_ends_the_stream() {
        let mut response = Response::new(Body::from_stream(pending::<Result<Bytes, !>>()));
        let (mut client, mut node) = duplex(64);
        client.shutdown().await.unwrap();
        let sent = EventStream::take(&mut response, Version::HTTP_11).send(&mut node).await;
        assert_eq!(sent.unwrap_err().kind(), io::ErrorKind::UnexpectedEof);
    }
}
