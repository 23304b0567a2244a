//! `GET /v1/cluster/events`: changes of members as Server-Sent Events.

use std::time::Duration;

use axum::response::Response;
use likewise_api::events::append_event;
use likewise_node::cluster::MemberEvent;
use serde::Serialize;
use tokio::sync::broadcast::Receiver;
use tokio::sync::broadcast::error::RecvError;
use tokio::time::timeout;
use utoipa::ToSchema;

use crate::api::Api;
use crate::budgets::pool::Resource;
use crate::http::limits::EVENT_HEARTBEAT;
use crate::http::request::call::Call;
use crate::http::request::parameters::Parameters;
use crate::http::response::error::ApiError;
use crate::http::response::sse::{self, EventSender};

/// How often a stream checks whether the node is shutting down.
const STOPPING_INTERVAL: Duration = Duration::from_millis(250);

/// The data of an event.
#[derive(Debug, Serialize, ToSchema)]
#[schema(as = MemberEvent)]
pub(crate) struct EventData {
    /// The member's name. Null until this node has had a link to it.
    name: Option<String>,
    /// The member's id, which belongs to its data folder.
    id: String,
    /// The member's cluster address.
    address: String,
    /// The member's state.
    state: &'static str,
    /// The member's incarnation, which grows with each start.
    incarnation: u64,
    /// When it happened, in RFC 3339 format.
    at: String,
}

/// Streams membership changes.
///
/// The events are `joined`, `introduced` (the first link revealed the member's name), `suspected`,
/// `recovered`, `down`, `left`, `restarted`, `renewed` and `forgotten`. A client that reads too
/// slowly gets `missed` with the number of events it missed. The stream ends when its token is revoked.
#[utoipa::path(
    get, path = "/v1/cluster/events", operation_id = "streamCluster", tag = "operation",
    responses((status = 200, description = "Server-Sent Events", body = EventData, content_type = "text/event-stream")),
)]
pub(crate) async fn stream(call: Call<'_>) -> Result<Response, ApiError> {
    let Call { api, uri, .. } = call;
    Parameters::parse(uri, &[])?;
    let (sender, response) = sse::stream(api, Resource::MemberStreams, None).await?;
    let events = api.cluster.events();
    tokio::spawn(send(api.clone(), events, sender));
    Ok(response)
}

/// Sends events until the client disconnects or the node shuts down: an open stream must not delay that.
///
/// A client can't resume this stream, so the stream has no time limit.
async fn send(api: Api, mut events: Receiver<MemberEvent>, to: EventSender) {
    let mut idle = EVENT_HEARTBEAT;
    while !api.node.is_draining() {
        let text = match timeout(STOPPING_INTERVAL, events.recv()).await {
            _ if to.is_closed() => return,
            Ok(Ok(event)) => text(event),
            Ok(Err(RecvError::Lagged(missed))) => format!("event: missed\ndata: {missed}\n\n"),
            Ok(Err(RecvError::Closed)) => return,
            // The first comment is sent at once, so that the client knows that the stream is open.
            Err(_) if idle >= EVENT_HEARTBEAT => sse::HEARTBEAT.to_owned(),
            Err(_) => {
                idle += STOPPING_INTERVAL;
                continue;
            }
        };
        idle = Duration::ZERO;
        if to.send(text).await.is_err() {
            return;
        }
    }
}

fn text(event: MemberEvent) -> String {
    let MemberEvent { what, member, at } = event;
    let data = EventData {
        name: member.name,
        id: member.identity.node.to_string(),
        address: member.identity.address.to_string(),
        state: member.state.name(),
        incarnation: member.identity.incarnation,
        at: humantime::format_rfc3339_millis(at).to_string(),
    };
    let mut text = String::new();
    append_event(&mut text, what, &data, None);
    text
}
