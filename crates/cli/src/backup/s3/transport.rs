//! Sends the requests of `object_store` with `ureq`, which the program has anyway, and whose root certificates are
//! compiled in. A request blocks its thread.

use std::time::Duration;

use async_trait::async_trait;
use http_body_util::BodyExt;
use object_store::ClientOptions;
use object_store::client::{
    HttpClient, HttpConnector, HttpError, HttpErrorKind, HttpRequest, HttpResponse, HttpService,
};
use ureq::http::{Method, Request};
use ureq::{Agent, AsSendBody};

use crate::client::trust::Trust;
use crate::error::ClientError;

/// How long opening a connection may take.
const CONNECT_TIMEOUT: Duration = Duration::from_secs(5);

/// How long the server may take to start its response.
const RESPONSE_TIMEOUT: Duration = Duration::from_secs(20);

/// How long a whole request may take: a part of an upload at 1 Mbit/s.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(150);

/// The largest response in bytes, several times the largest piece. A longer one is an error.
const RESPONSE_BYTES_MAX: u64 = 64 << 20;

#[derive(Clone, Debug)]
pub(super) struct Transport(Agent);

impl Transport {
    pub(super) fn new() -> Result<Self, ClientError> {
        let bundle = std::env::var_os("AWS_CA_BUNDLE").filter(|file| !file.is_empty());
        let trust = bundle.map_or(Trust::PublicCas, |file| Trust::File(file.into()));
        let tls = trust.tls_config().map_err(|error| match error {
            ClientError::File { what, source } => {
                ClientError::File { what: what.replace("--ca-file", "AWS_CA_BUNDLE"), source }
            }
            error => error,
        })?;
        let config = Agent::config_builder()
            .http_status_as_error(false)
            .max_redirects(0)
            .tls_config(tls)
            .timeout_connect(Some(CONNECT_TIMEOUT))
            .timeout_recv_response(Some(RESPONSE_TIMEOUT))
            .timeout_global(Some(REQUEST_TIMEOUT));
        Ok(Self(config.build().into()))
    }

    fn send(&self, mut request: Request<impl AsSendBody>) -> Result<HttpResponse, ureq::Error> {
        // Plain HTTP goes to a server nearby, or to the service for credentials. A proxy must see neither.
        if request.uri().scheme_str() == Some("http") {
            request = self.0.configure_request(request).proxy(None).build();
        }
        let (head, body) = self.0.run(request)?.into_parts();
        let mut body = body.into_with_config().limit(RESPONSE_BYTES_MAX).read_to_vec()?;
        if !head.status.is_success() {
            body = reason(&String::from_utf8_lossy(&body)).into_bytes();
        }
        Ok(HttpResponse::from_parts(head, body.into()))
    }
}

impl HttpConnector for Transport {
    fn connect(&self, _: &ClientOptions) -> object_store::Result<HttpClient> {
        Ok(HttpClient::new(self.clone()))
    }
}

#[async_trait]
impl HttpService for Transport {
    async fn call(&self, request: HttpRequest) -> Result<HttpResponse, HttpError> {
        let (head, body) = request.into_parts();
        let body = body.collect().await?.to_bytes();
        let sent = match head.method {
            Method::PUT | Method::POST => self.send(Request::from_parts(head, &body[..])),
            _ => self.send(Request::from_parts(head, ())),
        };
        // The library retries this kind, which is safe for all requests of this program.
        sent.map_err(|error| HttpError::new(HttpErrorKind::Request, error))
    }
}

/// The code and the message of an error document. The rest may repeat the request, with its session token.
fn reason(document: &str) -> String {
    let element = |name| {
        let (_, rest) = document.split_once(name)?;
        rest.split('<').next()
    };
    Vec::from_iter(["<Code>", "<Message>"].into_iter().filter_map(element)).join(": ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_error_does_not_repeat_the_request() {
        let document = "<Error><Code>SignatureDoesNotMatch</Code><Message>Check your key</Message>\
                        <CanonicalRequest>x-amz-security-token:hunter2</CanonicalRequest></Error>";
        assert_eq!(reason(document), "SignatureDoesNotMatch: Check your key");
    }
}
