//! The connected clients, for `CLIENT LIST` and `CLIENT KILL`.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::ops::Deref;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, AtomicUsize, Ordering};
use std::time::Instant;

use parking_lot::Mutex;
use tokio::sync::Notify;

use crate::redis::commands::{COMMANDS, Command};
use crate::redis::protocol::reply::Protocol;

/// All connected clients, by number.
#[derive(Clone, Default)]
pub(crate) struct Clients(Arc<Mutex<BTreeMap<u64, Arc<Client>>>>);

/// What one client can learn about another.
pub(crate) struct Client {
    /// The number of the connection.
    pub(crate) number: u64,
    /// The address of the client.
    pub(crate) address: SocketAddr,
    /// The address that it has connected to.
    pub(crate) local_address: SocketAddr,
    pub(crate) label: Mutex<Label>,
    connected: Instant,
    /// When it last sent something, in seconds after it connected.
    active: AtomicU64,
    /// The index of its last command in [`COMMANDS`], plus 1.
    command: AtomicUsize,
    /// Whether another client has disconnected this one. Its connection may live for another moment.
    is_killed: AtomicBool,
    killed: Notify,
}

/// How a client describes itself.
#[derive(Debug, Default)]
pub(crate) struct Label {
    /// The name that it has set.
    pub(crate) name: String,
    pub(crate) library: String,
    pub(crate) library_version: String,
    pub(crate) protocol: Protocol,
}

/// A client that is listed until this is dropped.
pub(crate) struct Connected {
    client: Arc<Client>,
    clients: Clients,
}

impl Clients {
    /// Lists a client that has connected from `address`.
    pub(crate) fn connect(
        &self,
        number: u64,
        address: SocketAddr,
        local_address: SocketAddr,
    ) -> Connected {
        let client = Arc::new(Client {
            number,
            address,
            local_address,
            label: Mutex::default(),
            connected: Instant::now(),
            active: AtomicU64::new(0),
            command: AtomicUsize::new(0),
            is_killed: AtomicBool::new(false),
            killed: Notify::new(),
        });
        self.0.lock().insert(number, client.clone());
        Connected { client, clients: self.clone() }
    }
}

impl Connected {
    /// All clients, the oldest connection first.
    pub(crate) fn all(&self) -> Vec<Arc<Client>> {
        let clients = self.clients.0.lock();
        let is_killed = |client: &Client| client.is_killed.load(Ordering::Relaxed);
        clients.values().filter(|client| !is_killed(client)).cloned().collect()
    }

    /// The client alone, which does not keep it listed.
    pub(crate) fn client(&self) -> Arc<Client> {
        self.client.clone()
    }
}

impl Deref for Connected {
    type Target = Client;

    fn deref(&self) -> &Client {
        &self.client
    }
}

impl Drop for Connected {
    fn drop(&mut self) {
        self.clients.0.lock().remove(&self.client.number);
    }
}

impl Client {
    /// Remembers that the client has sent something.
    pub(crate) fn touch(&self) {
        self.active.store(self.connected.elapsed().as_secs(), Ordering::Relaxed);
    }

    /// Remembers the last command.
    pub(crate) fn note(&self, command: &Command) {
        self.command.store(command.run as usize + 1, Ordering::Relaxed);
    }

    /// Disconnects the client.
    pub(crate) fn kill(&self) {
        self.is_killed.store(true, Ordering::Relaxed);
        self.killed.notify_one();
    }

    /// Waits until another client disconnects this one.
    pub(crate) async fn killed(&self) {
        self.killed.notified().await;
    }

    /// The fields of Redis that have a meaning here, or that client libraries expect.
    pub(crate) fn describe(&self) -> String {
        let age = self.connected.elapsed().as_secs();
        let idle = age.saturating_sub(self.active.load(Ordering::Relaxed));
        let command = self.command.load(Ordering::Relaxed).checked_sub(1);
        let label = self.label.lock();
        format!(
            "id={} addr={} laddr={} name={} age={age} idle={idle} flags=N db=0 sub=0 psub=0 ssub=0 multi=-1 cmd={} \
             user=default lib-name={} lib-ver={} resp={}\n",
            self.number,
            self.address,
            self.local_address,
            label.name,
            command.map_or("NULL", |at| COMMANDS[at].name),
            label.library,
            label.library_version,
            label.protocol.number(),
        )
    }
}
