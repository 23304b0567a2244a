//! Exports spans to a collector: OTLP as protobuf over HTTP.
//!
//! ```text
//! span ends ──> queue ──> thread of the SDK ──> POST /v1/traces
//! ```
//!
//! No request ever waits for the export. If the queue is full or the collector rejects a batch, those spans are
//! lost. A metric counts them, and the log reports it once a minute.
//!
//! The HTTP client is a blocking one, because the batch processor of the SDK has a thread of its own
//! (`BatchSpanProcessor` in `opentelemetry_sdk`) without an async runtime.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::time::{Duration, Instant};

use async_trait::async_trait;
use opentelemetry::{Context, KeyValue};
use opentelemetry_http::{Bytes, HttpClient, HttpError, Request, Response};
use opentelemetry_otlp::{
    ExporterBuildError, Protocol, SpanExporter, WithExportConfig, WithHttpConfig,
};
use opentelemetry_proto::tonic::collector::trace::v1::ExportTraceServiceResponse;
use opentelemetry_sdk::Resource;
use opentelemetry_sdk::error::OTelSdkResult;
use opentelemetry_sdk::resource::{EnvResourceDetector, TelemetryResourceDetector};
use opentelemetry_sdk::trace::{
    BatchConfigBuilder, BatchSpanProcessor, Span, SpanData, SpanExporter as Exporter, SpanProcessor,
};
use parking_lot::Mutex;
use prost::Message;
use ureq::Agent;

/// Spans in the queue for the collector, a few MB. Further ones are lost.
const SPANS_WAITING_MAX: usize = 4_096;

/// How long the collector may take for a batch. After that, its spans are lost.
const EXPORT_TIMEOUT: Duration = Duration::from_secs(3);

/// Bytes of a response from the collector. A longer one counts as a failure.
const RESPONSE_BYTES_MAX: u64 = 64 << 10;

/// Time between two log lines about failed exports.
const LOG_INTERVAL: Duration = Duration::from_secs(60);

/// Why tracing can't start: an environment variable has an unsupported value.
pub type ExportError = ExporterBuildError;

/// Counters of exported spans.
#[derive(Debug, Default)]
pub struct SpanCounters {
    waiting: AtomicUsize,
    sent: AtomicU64,
    lost: AtomicU64,
}

impl SpanCounters {
    /// Spans that the collector has accepted.
    pub fn sent(&self) -> u64 {
        self.sent.load(Ordering::Relaxed)
    }

    /// Spans that never reached the collector.
    pub fn lost(&self) -> u64 {
        self.lost.load(Ordering::Relaxed)
    }

    /// Counts a span into the queue. Returns false if the queue is full and the span is lost.
    fn admit(&self) -> bool {
        let before = self.waiting.fetch_add(1, Ordering::Relaxed);
        if before >= SPANS_WAITING_MAX {
            self.waiting.fetch_sub(1, Ordering::Relaxed);
            self.lost.fetch_add(1, Ordering::Relaxed);
        }
        before < SPANS_WAITING_MAX
    }
}

/// Describes the service and the node that the spans come from. The standard `OTEL_*` variables override it.
pub(super) fn resource(node: &str) -> Resource {
    let version = env!("CARGO_PKG_VERSION");
    let node = node.to_owned();
    let ours = Resource::builder_empty().with_service_name("likewise").with_attributes([
        KeyValue::new("service.version", version),
        KeyValue::new("service.instance.id", node),
    ]);
    let detectors = ours
        .with_detector(Box::new(TelemetryResourceDetector))
        .with_detector(Box::new(EnvResourceDetector::new()));
    match std::env::var("OTEL_SERVICE_NAME") {
        Ok(name) if !name.is_empty() => detectors.with_service_name(name).build(),
        _ => detectors.build(),
    }
}

/// A processor that exports ended spans to `url`, and its counters.
pub(super) fn processor(url: &str) -> Result<(BoundedProcessor, Arc<SpanCounters>), ExportError> {
    let metrics = Arc::new(SpanCounters::default());
    let client = CollectorClient::new();
    let last_answer = client.last_answer.clone();
    let exporter = SpanExporter::builder()
        .with_http()
        .with_http_client(client)
        .with_endpoint(url)
        .with_timeout(EXPORT_TIMEOUT)
        .with_protocol(Protocol::HttpBinary)
        .build()?;
    let log = FailureLog { url: url.to_owned(), last_warning: Mutex::default() };
    let exporter = CountingExporter { exporter, metrics: metrics.clone(), last_answer, log };
    // The queue of the SDK drops spans without counting them. It has room for all that `BoundedProcessor` admits,
    // so it never has to.
    let queue = BatchConfigBuilder::default().with_max_queue_size(SPANS_WAITING_MAX).build();
    let batches = BatchSpanProcessor::builder(exporter).with_batch_config(queue).build();
    Ok((BoundedProcessor { batches, metrics: metrics.clone() }, metrics))
}

/// The batch processor of the SDK, with a limit that counts the spans that are lost at it.
#[derive(Debug)]
pub(super) struct BoundedProcessor {
    batches: BatchSpanProcessor,
    metrics: Arc<SpanCounters>,
}

impl SpanProcessor for BoundedProcessor {
    fn on_start(&self, span: &mut Span, within: &Context) {
        self.batches.on_start(span, within);
    }

    fn on_end(&self, span: SpanData) {
        if self.metrics.admit() {
            self.batches.on_end(span);
        }
    }

    fn force_flush(&self) -> OTelSdkResult {
        self.batches.force_flush()
    }

    fn shutdown_with_timeout(&self, timeout: Duration) -> OTelSdkResult {
        self.batches.shutdown_with_timeout(timeout)
    }

    fn set_resource(&mut self, resource: &Resource) {
        self.batches.set_resource(resource);
    }
}

/// Counts exported and lost spans.
#[derive(Debug)]
struct CountingExporter {
    exporter: SpanExporter,
    metrics: Arc<SpanCounters>,
    last_answer: Arc<Mutex<CollectorAnswer>>,
    log: FailureLog,
}

/// What the collector said to the last attempt to send a batch.
#[derive(Debug, Default)]
struct CollectorAnswer {
    /// Spans that it rejected, although it accepted the batch.
    rejected: u64,
    problem: Option<String>,
}

impl Exporter for CountingExporter {
    async fn export(&self, batch: Vec<SpanData>) -> OTelSdkResult {
        let spans = batch.len();
        self.metrics.waiting.fetch_sub(spans, Ordering::Relaxed);
        // The exporter tries several times. Only after the last attempt are the spans lost.
        let exported = self.exporter.export(batch).await;
        let CollectorAnswer { rejected, problem } = std::mem::take(&mut *self.last_answer.lock());
        let spans = spans as u64;
        let lost = if exported.is_ok() { rejected.min(spans) } else { spans };
        self.metrics.lost.fetch_add(lost, Ordering::Relaxed);
        self.metrics.sent.fetch_add(spans - lost, Ordering::Relaxed);
        let problem = problem.or_else(|| Some(exported.as_ref().err()?.to_string()));
        self.log.note(problem.filter(|_| lost > 0));
        exported
    }

    fn set_resource(&mut self, resource: &Resource) {
        self.exporter.set_resource(resource);
    }
}

/// Sends batches to the collector.
#[derive(Debug)]
struct CollectorClient {
    agent: Agent,
    last_answer: Arc<Mutex<CollectorAnswer>>,
}

impl CollectorClient {
    fn new() -> Self {
        // Connect directly: a proxy from the environment is meant for web traffic.
        let agent = Agent::config_builder()
            .http_status_as_error(false)
            .max_redirects(0)
            .proxy(None)
            .timeout_global(Some(EXPORT_TIMEOUT))
            .build()
            .into();
        Self { agent, last_answer: Arc::default() }
    }

    fn post(&self, request: Request<Bytes>) -> Result<Response<Bytes>, ureq::Error> {
        let (head, body) = request.into_parts();
        let response = self.agent.run(Request::from_parts(head, &*body))?;
        let (head, mut body) = response.into_parts();
        let body = body.with_config().limit(RESPONSE_BYTES_MAX).read_to_vec()?;
        Ok(Response::from_parts(head, body.into()))
    }
}

impl CollectorAnswer {
    fn of(response: &Result<Response<Bytes>, ureq::Error>) -> Self {
        match response {
            Err(error) => Self { rejected: 0, problem: Some(error.to_string()) },
            Ok(response) if !response.status().is_success() => {
                Self { rejected: 0, problem: Some(response.status().to_string()) }
            }
            Ok(response) => {
                let body = ExportTraceServiceResponse::decode(response.body().clone());
                let partial = body.unwrap_or_default().partial_success.unwrap_or_default();
                let rejected = u64::try_from(partial.rejected_spans).unwrap_or(0);
                let problem = format!("it rejected {rejected} spans: {}", partial.error_message);
                Self { rejected, problem: (rejected > 0).then_some(problem) }
            }
        }
    }
}

/// Logs failed exports.
#[derive(Debug)]
struct FailureLog {
    url: String,
    /// When a failure was last logged; `None` once an export has succeeded since.
    last_warning: Mutex<Option<Instant>>,
}

impl FailureLog {
    /// Logs when exports begin to fail, once a minute while they fail, and when they succeed again.
    fn note(&self, problem: Option<String>) {
        let mut last_warning = self.last_warning.lock();
        match problem {
            None if last_warning.take().is_some() => {
                tracing::info!(url = self.url, "the trace collector accepts spans again");
            }
            None => {}
            Some(_) if last_warning.is_some_and(|last| last.elapsed() < LOG_INTERVAL) => {}
            Some(problem) => {
                *last_warning = Some(Instant::now());
                tracing::warn!(
                    url = self.url,
                    problem,
                    "can't send spans to the trace collector: they are lost, requests are not affected; the metric \
                     trace_spans_lost counts them"
                );
            }
        }
    }
}

#[async_trait]
impl HttpClient for CollectorClient {
    /// Blocks. The SDK calls this on its own thread, which has nothing else to do.
    async fn send_bytes(&self, request: Request<Bytes>) -> Result<Response<Bytes>, HttpError> {
        let response = self.post(request);
        *self.last_answer.lock() = CollectorAnswer::of(&response);
        Ok(response?)
    }
}

#[cfg(test)]
mod tests {
    use std::net::TcpListener;

    use likewise_replica::request::trace::TraceContext;

    use super::*;
    use crate::traces::Traces;
    use crate::traces::config::{Ratio, TraceConfig};

    /// Traces for a collector that accepts connections and never responds.
    fn silent_collector() -> (TcpListener, Traces) {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}/v1/traces", listener.local_addr().unwrap());
        (listener, Traces::start(&TraceConfig { url, ratio: Ratio::ALL }, "a").unwrap())
    }

    #[test]
    fn spans_beyond_the_limit_are_lost_and_nothing_waits_for_the_export() {
        let (_listener, traces) = silent_collector();
        let context = TraceContext { trace: [1; 16], span: [2; 8], flags: 1 };
        let spans = vec![context; 4 * SPANS_WAITING_MAX];
        let began = Instant::now();
        traces.applied("b", Duration::ZERO, &spans);
        // To wait for room in the queue would take more than 20 exports of 512 spans.
        assert!(began.elapsed() < 20 * EXPORT_TIMEOUT, "{:?}", began.elapsed());
        let metrics = traces.metrics();
        // The thread that sends them has at most a few batches in hand.
        assert!(metrics.lost() > 2 * SPANS_WAITING_MAX as u64, "{metrics:?}");
        assert!(metrics.waiting.load(Ordering::Relaxed) <= SPANS_WAITING_MAX, "{metrics:?}");
        assert_eq!(metrics.sent(), 0);
        traces.shutdown();
        let waiting = metrics.waiting.load(Ordering::Relaxed);
        assert!(waiting > 0, "the shutdown has waited for all exports");
    }

    #[test]
    fn spans_that_the_collector_rejects_are_lost() {
        use opentelemetry_proto::tonic::collector::trace::v1::ExportTracePartialSuccess;
        let answer = |rejected_spans| {
            let error_message = "too old".to_owned();
            let partial_success = Some(ExportTracePartialSuccess { rejected_spans, error_message });
            let body = ExportTraceServiceResponse { partial_success }.encode_to_vec();
            let answer = CollectorAnswer::of(&Ok(Response::new(body.into())));
            (answer.rejected, answer.problem)
        };
        assert_eq!(answer(0), (0, None));
        assert_eq!(answer(2), (2, Some("it rejected 2 spans: too old".to_owned())));
        let empty = CollectorAnswer::of(&Ok(Response::new(Bytes::new())));
        assert_eq!((empty.rejected, empty.problem), (0, None));
    }

    #[test]
    fn a_context_that_is_invalid_or_not_sampled_creates_no_span() {
        let (_listener, traces) = silent_collector();
        let good = TraceContext { trace: [1; 16], span: [2; 8], flags: 1 };
        let wrong = [
            TraceContext { trace: [0; 16], ..good },
            TraceContext { span: [0; 8], ..good },
            TraceContext { flags: 0, ..good },
            TraceContext { flags: 2, ..good },
        ];
        traces.applied("b", Duration::ZERO, &wrong);
        assert_eq!(traces.metrics().waiting.load(Ordering::Relaxed), 0);
        assert!(traces.commit().is_none(), "there is no request");
        traces.applied("b", Duration::ZERO, &[good]);
        assert_eq!(traces.metrics().waiting.load(Ordering::Relaxed), 1);
        traces.shutdown();
    }
}
