//! The thread of the gossip task. On a worker, the task would queue behind the clients of an overloaded node, and the peers
//! would take that node for down.

use std::thread;

use tokio::net::UdpSocket;
use tokio::runtime::Builder;
use tokio::sync::oneshot;

/// Runs the task that `start` returns on a thread of its own, until the task ends or the caller's runtime shuts down.
///
/// The socket moves to the runtime of that thread, because the workers would be late to notice its packets.
pub(crate) fn spawn<F: Future<Output = ()>>(
    socket: UdpSocket,
    start: impl FnOnce(UdpSocket) -> F + Send + 'static,
) {
    let socket = socket.into_std().expect("an open socket can leave its runtime");
    let (mut caller, caller_has_ended) = oneshot::channel::<()>();
    // A runtime drops its tasks when it shuts down.
    tokio::spawn(async move { caller.closed().await });
    let task = move || async move {
        let socket = UdpSocket::from_std(socket).expect("an open socket can join a runtime");
        tokio::select! {
            () = start(socket) => {}
            _ = caller_has_ended => {}
        }
    };
    let run = move || {
        let runtime = Builder::new_current_thread().enable_all().build();
        runtime.expect("the system has room for a runtime").block_on(task());
    };
    thread::Builder::new()
        .name("gossip".to_owned())
        .spawn(run)
        .expect("the system starts a thread");
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[tokio::test]
    async fn the_task_answers_while_the_only_worker_is_busy() {
        let socket = UdpSocket::bind("127.0.0.1:0").await.unwrap();
        let peer = std::net::UdpSocket::bind("127.0.0.1:0").unwrap();
        peer.connect(socket.local_addr().unwrap()).unwrap();
        peer.set_read_timeout(Some(Duration::from_secs(30))).unwrap();
        spawn(socket, async |socket| {
            let (_, from) = socket.recv_from(&mut [0]).await.unwrap();
            socket.send_to(b"ack", from).await.unwrap();
        });
        peer.send(b"?").unwrap();
        // This call blocks the only thread of the test's runtime.
        assert_eq!(peer.recv(&mut [0; 8]).unwrap(), 3);
    }
}
