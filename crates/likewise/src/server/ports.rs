//! The ports for clients: HTTP, and optionally Redis and monitoring.

use std::io;
use std::net::SocketAddr;
use std::os::fd::AsFd;

use likewise_server::api::Api;
use likewise_server::http::middleware::MiddlewareConfig;
use likewise_server::http::monitoring_port;
use likewise_server::listener::listen;
use likewise_server::{http, redis};
use tokio::net::TcpListener;
use tokio::sync::watch;

use crate::config::Config;
use crate::server::error::StartError;

/// The bound ports.
pub(super) struct Ports {
    http: TcpListener,
    pub(super) http_address: SocketAddr,
    pub(super) redis: Option<TcpListener>,
    pub(super) monitoring: Option<TcpListener>,
}

/// Makes the error for the address in a setting.
pub(super) fn bind_error(
    setting: &'static str,
    address: SocketAddr,
) -> impl Fn(io::Error) -> StartError {
    move |source| StartError::Bind { setting, address, source }
}

impl Ports {
    pub(super) fn bind(config: &Config) -> Result<Self, StartError> {
        let bind = |setting, address| listen(address).map_err(bind_error(setting, address));
        let http = bind("http", config.http)?;
        Ok(Self {
            http_address: http.local_addr().map_err(bind_error("http", config.http))?,
            http,
            redis: config.redis.map(|address| bind("redis", address)).transpose()?,
            monitoring: config.monitoring.map(|address| bind("monitoring", address)).transpose()?,
        })
    }

    /// Second handles to the same sockets. A connection that waits at one handle also waits at the other.
    pub(super) fn try_clone(&self) -> io::Result<Self> {
        let clone = |listener: &TcpListener| {
            TcpListener::from_std(listener.as_fd().try_clone_to_owned()?.into())
        };
        Ok(Self {
            http: clone(&self.http)?,
            http_address: self.http_address,
            redis: self.redis.as_ref().map(clone).transpose()?,
            monitoring: self.monitoring.as_ref().map(clone).transpose()?,
        })
    }

    /// Serves clients until `shutdown` completes, and then finishes their requests within a time limit.
    pub(super) async fn serve(
        self,
        api: Api,
        middleware: &MiddlewareConfig,
        shutdown: impl Future<Output = ()> + Send,
    ) {
        let (stop, stopped) = watch::channel(());
        let shutdown = async move {
            shutdown.await;
            drop(stop);
        };
        let http = http::serve(self.http, api.clone(), middleware, Box::pin(shutdown));
        let redis = async {
            if let Some(listener) = self.redis {
                redis::serve(listener, api.clone(), stopped).await;
            }
        };
        let monitoring =
            self.monitoring.map(|listener| monitoring_port::serve(listener, api.clone()));
        let monitoring = async {
            match monitoring {
                Some(serving) => serving.await,
                None => std::future::pending().await,
            }
        };
        tokio::select! {
            ((), ()) = async { tokio::join!(http, redis) } => {}
            never = monitoring => match never {},
        }
    }
}
