//! Runs a command through a relay that stops each request until the test has decided what happens next.

use std::io::{self, Write};
use std::process::{Command, Stdio};
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};

use rustix::process::Signal;

use crate::binary;
use crate::client::{agent, send};
use crate::log::Log;
use crate::process::Process;
use crate::proxy::{self, Request};
use crate::wait::{SetOnDrop, TIMEOUT, wait_until};

/// What happens to a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fate {
    /// The node gets the request, and the command gets the answer.
    Delivered,
    /// The node gets a bulk write twice, as after a lost answer.
    Repeated,
    /// The command is killed. The node gets the first half of a bulk write, and nothing of any other request.
    Killed,
    /// The node gets nothing. The command gets an empty answer with the mark of a node that is not current.
    Marked,
    /// The node gets neither this request nor any later one, and the command's connections close. A backup arrives only half.
    NodeLost,
}

/// How the request of a bulk write begins.
pub const BULK_WRITE: &str = "POST /v1/likes";

/// How the request for a whole backup begins.
pub const BACKUP: &str = "GET /v1/backup ";

/// An empty response from a node that is not current.
const MARKED: &[u8] =
    b"HTTP/1.1 200 \r\nlikewise-stale: true\r\ncontent-length: 0\r\nconnection: close\r\n\r\n";

/// Runs `likewise`, and returns the exit code, unless the command was killed.
///
/// `decide` gets the head of each request before the node does, while no bulk write is in flight. Only a [`BACKUP`] is
/// downloaded first, so that the backup lacks the clicks of `decide`.
pub fn run(url: &str, arguments: &[&str], decide: impl FnMut(&str) -> Fate + Send) -> Option<i32> {
    run_with_others(url, &[], arguments, decide)
}

/// Like [`run`], with the URLs of further nodes, which the command reaches without the relay.
pub fn run_with_others(
    url: &str,
    others: &[String],
    arguments: &[&str],
    decide: impl FnMut(&str) -> Fate + Send,
) -> Option<i32> {
    let decide = Mutex::new(decide);
    let is_killed = AtomicBool::new(false);
    let is_lost = AtomicBool::new(false);
    let handler = |request: &mut Request| {
        let mut decide = decide.lock().unwrap();
        if is_killed.load(Ordering::SeqCst) {
            return wait_for_kill(request);
        }
        if is_lost.load(Ordering::SeqCst) {
            return Ok(());
        }
        let target = format!("{url}{}", request.head.split(' ').nth(1).unwrap());
        let backup = request.head.starts_with(BACKUP).then(|| {
            let mut response = agent(TIMEOUT).get(&target).call().unwrap();
            (response.status().as_u16(), response.body_mut().read_to_vec().unwrap())
        });
        let post = |lines| {
            let (status, answer) = send(&agent(TIMEOUT), "POST", &target, lines).unwrap();
            (status, answer.into_bytes())
        };
        let lines = str::from_utf8(&request.body).unwrap();
        let is_bulk_write = request.head.starts_with(BULK_WRITE);
        let fate = decide(&request.head);
        let response = match fate {
            Fate::Killed => {
                let _kill = SetOnDrop(&is_killed);
                if is_bulk_write {
                    let half =
                        lines.as_bytes()[..lines.len() / 2].iter().rposition(|&byte| byte == b'\n');
                    post(&lines[..half.unwrap_or_default()]);
                }
                None
            }
            Fate::NodeLost => {
                is_lost.store(true, Ordering::SeqCst);
                backup
            }
            Fate::Delivered if is_bulk_write => Some(post(lines)),
            Fate::Repeated if is_bulk_write => {
                post(lines);
                Some(post(lines))
            }
            _ => backup,
        };
        // Other requests must go on while the command reads a long response.
        drop(decide);
        match (fate, response) {
            (Fate::Killed, _) => wait_for_kill(request),
            (Fate::Marked, _) => request.client.write_all(MARKED),
            (Fate::NodeLost, None) => Ok(()),
            (Fate::NodeLost, Some((_, body))) => {
                let head = format!("HTTP/1.1 200 \r\ncontent-length: {}\r\n\r\n", body.len());
                request.client.write_all(&[head.as_bytes(), &body[..body.len() / 2]].concat())
            }
            (_, Some((status, body))) => request.respond(status, &body),
            (_, None) => request.forward(),
        }
    };
    proxy::scoped(url, handler, |relay_url| {
        let urls = [&[relay_url.to_owned()], others].concat().join(",");
        supervise(binary::command().args(arguments).args(["--url", &urls]), &is_killed)
    })
}

/// Runs the command until it ends or `is_killed` is set.
fn supervise(command: &mut Command, is_killed: &AtomicBool) -> Option<i32> {
    let log = Log::default();
    let mut process =
        Process::start(command.stdout(Stdio::piped()).stderr(Stdio::piped()), &log).unwrap();
    let status = wait_until("the command ends", TIMEOUT * 4, || {
        if is_killed.load(Ordering::SeqCst) {
            process.signal(Signal::KILL);
            return Ok(process.wait());
        }
        process.exit_status().ok_or_else(|| "the command still runs".to_owned())
    });
    eprintln!("{:?}: {status}: {:?}", Vec::from_iter(command.get_args()), log.from(0));
    status.code()
}

/// Keeps the connection open, without a response, until the command has been killed.
fn wait_for_kill(request: &mut Request) -> io::Result<()> {
    io::copy(&mut request.client, &mut io::sink()).map(drop)
}
