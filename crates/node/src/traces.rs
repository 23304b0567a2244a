//! Tracing with OpenTelemetry: what a request waited for, and when its like became durable on each node.
//!
//! ```text
//! node a   PUT /v1/posts/{post}/likes/{user}  ├──────────────┤
//!            └ commit                           ├──────────┤      from entering the queue until durable on a
//! node b         └ apply                             ├──────────┤ from receiving the frame until durable on b
//! node c         └ apply                              ├───────┤
//! ```
//!
//! Tracing is off unless a collector is configured. Then the node has no [`Traces`], and a request costs only the
//! check for it.
//!
//! [`parent`] reads the trace context from the headers of a request, [`spans`] creates the spans, and [`export`]
//! sends them to the collector. The span of a request is kept in the OpenTelemetry context of its task, so handlers
//! need not pass it on. The trace context of a write is replicated along with it: see `likewise_replica::request::trace`.
//!
//! Spans never contain a post or a user.

use std::sync::Arc;
use std::time::Duration;

use opentelemetry::trace::TracerProvider;
use opentelemetry_sdk::trace::{Sampler, SdkTracer, SdkTracerProvider};

use crate::traces::config::TraceConfig;
use crate::traces::export::SpanCounters;

pub mod config;
mod parent;
mod spans;
pub mod export;

pub use export::ExportError;
pub use spans::{ChildSpan, RequestSpan, RootSpan};

/// How long a node that shuts down may take to send its last spans. After that, they are lost.
const FLUSH_TIME: Duration = Duration::from_secs(3);

/// Creates the spans of a node and exports them. Cheap to clone.
#[derive(Clone)]
pub struct Traces(Arc<Inner>);

struct Inner {
    /// The name of the node.
    node: String,
    tracer: SdkTracer,
    provider: SdkTracerProvider,
    metrics: Arc<SpanCounters>,
}

impl Traces {
    /// Starts the exporter thread. It connects to the collector when it has the first spans to send.
    ///
    /// # Errors
    /// If an `OTEL_*` variable has an unsupported value.
    pub fn start(config: &TraceConfig, node: &str) -> Result<Self, ExportError> {
        let (processor, metrics) = export::processor(&config.url)?;
        let ratio = Sampler::TraceIdRatioBased(config.ratio.value());
        let provider = SdkTracerProvider::builder()
            .with_resource(export::resource(node))
            // If the request brings a trace context, the caller has already decided whether to sample it.
            .with_sampler(Sampler::ParentBased(Box::new(ratio)))
            .with_span_processor(processor)
            .build();
        let tracer = provider.tracer("likewise");
        Ok(Self(Arc::new(Inner { node: node.to_owned(), tracer, provider, metrics })))
    }

    /// Counters of exported and lost spans.
    #[must_use]
    pub fn metrics(&self) -> &SpanCounters {
        &self.0.metrics
    }

    /// Sends the remaining spans and stops. Blocks for at most [`FLUSH_TIME`].
    pub fn shutdown(&self) {
        if let Err(error) = self.0.provider.shutdown_with_timeout(FLUSH_TIME) {
            tracing::debug!(%error, "can't export the last spans");
        }
    }
}
