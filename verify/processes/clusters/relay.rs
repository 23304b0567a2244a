//! Runs a command through a relay that stops each request until the test has decided what happens next.

use std::io::{self, BufRead, BufReader, Write};
use std::net::{Shutdown, TcpListener, TcpStream};
use std::process::{Command, Stdio};
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;

use likewise_harness::binary;
use likewise_harness::client::{agent, send};
use likewise_harness::log::Log;
use likewise_harness::process::Process;
use likewise_harness::wait::{SetOnDrop, TIMEOUT, wait_until};
use rustix::process::Signal;

/// What happens to a request.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Fate {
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
pub(crate) const BULK_WRITE: &str = "POST /v1/likes";

/// How the request for a whole backup begins.
pub(crate) const BACKUP: &str = "GET /v1/backup ";

enum Reply {
    /// The request goes to the node as it is.
    ByNode,
    Answer(u16, Vec<u8>),
    Marked,
    Silence,
    /// The connection closes after the first half of this body.
    BrokenOff(Vec<u8>),
    Closed,
}

/// Runs `likewise`, and returns the exit code, unless the command was killed.
///
/// `decide` gets the head of each request before the node does, while no bulk write is in flight. Only a [`BACKUP`] is
/// downloaded first, so that the backup lacks the clicks of `decide`.
pub(crate) fn run(
    url: &str,
    arguments: &[&str],
    decide: impl FnMut(&str) -> Fate + Send,
) -> Option<i32> {
    run_with_others(url, &[], arguments, decide)
}

/// Like [`run`], with the URLs of further nodes, which the command reaches without the relay.
pub(crate) fn run_with_others(
    url: &str,
    others: &[String],
    arguments: &[&str],
    decide: impl FnMut(&str) -> Fate + Send,
) -> Option<i32> {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    listener.set_nonblocking(true).unwrap();
    let relay_url = format!("http://{}", listener.local_addr().unwrap());
    let decide = Mutex::new(decide);
    let is_killed = AtomicBool::new(false);
    let is_lost = AtomicBool::new(false);
    let deliver = |head: &str, lines: &str| {
        let mut decide = decide.lock().unwrap();
        if is_killed.load(Ordering::SeqCst) {
            return Reply::Silence;
        }
        if is_lost.load(Ordering::SeqCst) {
            return Reply::Closed;
        }
        let target = format!("{url}{}", head.split(' ').nth(1).unwrap());
        let backup = head.starts_with(BACKUP).then(|| {
            let mut response = agent(TIMEOUT).get(&target).call().unwrap();
            Reply::Answer(response.status().as_u16(), response.body_mut().read_to_vec().unwrap())
        });
        let post = |lines| {
            let (status, answer) = send(&agent(TIMEOUT), "POST", &target, lines).unwrap();
            Reply::Answer(status, answer.into_bytes())
        };
        let is_bulk_write = head.starts_with(BULK_WRITE);
        match decide(head) {
            Fate::Killed => {
                let _kill = SetOnDrop(&is_killed);
                if is_bulk_write {
                    let half =
                        lines.as_bytes()[..lines.len() / 2].iter().rposition(|&byte| byte == b'\n');
                    post(&lines[..half.unwrap_or_default()]);
                }
                Reply::Silence
            }
            Fate::Marked => Reply::Marked,
            Fate::NodeLost => {
                is_lost.store(true, Ordering::SeqCst);
                match backup {
                    Some(Reply::Answer(_, body)) => Reply::BrokenOff(body),
                    _ => Reply::Closed,
                }
            }
            _ if !is_bulk_write => backup.unwrap_or(Reply::ByNode),
            Fate::Delivered => post(lines),
            Fate::Repeated => {
                post(lines);
                post(lines)
            }
        }
    };
    let urls = [&[relay_url], others].concat().join(",");
    let mut command = binary::command();
    command.args(arguments).args(["--url", &urls]);
    supervise(command, &listener, &is_killed, |client| serve(&client, url, deliver))
}

/// Runs the command until it ends or `is_killed` is set, and serves each of its connections in a thread.
#[expect(clippy::print_stderr, reason = "a failed test must show the output of the command")]
fn supervise(
    mut command: Command,
    listener: &TcpListener,
    is_killed: &AtomicBool,
    serve: impl Fn(TcpStream) + Copy + Send,
) -> Option<i32> {
    thread::scope(|scope| {
        let log = Log::default();
        let mut process =
            Process::start(command.stdout(Stdio::piped()).stderr(Stdio::piped()), &log).unwrap();
        let status = wait_until("the command ends", TIMEOUT * 4, || {
            while let Ok((client, _)) = listener.accept() {
                scope.spawn(move || serve(client));
            }
            if is_killed.load(Ordering::SeqCst) {
                process.signal(Signal::KILL);
                return Ok(process.wait());
            }
            process.exit_status().ok_or_else(|| "the command still runs".to_owned())
        });
        eprintln!("{:?}: {status}: {:?}", Vec::from_iter(command.get_args()), log.from(0));
        status.code()
    })
}

/// Passes the requests of one connection to `deliver`.
fn serve(mut client: &TcpStream, url: &str, deliver: impl Fn(&str, &str) -> Reply) {
    // If the test has killed the node, the command's connection closes.
    let Ok(node) = TcpStream::connect(url.trim_start_matches("http://")) else { return };
    let mut node = &node;
    client.set_nonblocking(false).unwrap();
    client.set_nodelay(true).unwrap();
    let mut answers = node.try_clone().unwrap();
    let mut to_client = client.try_clone().unwrap();
    thread::spawn(move || io::copy(&mut answers, &mut to_client));
    let mut requests = BufReader::new(client);
    while let Some((head, body)) = read_request(&mut requests) {
        match deliver(&head, &body) {
            Reply::ByNode => node.write_all((head + &body).as_bytes()).unwrap(),
            Reply::Answer(status, answer) => {
                let head =
                    format!("HTTP/1.1 {status} \r\ncontent-length: {}\r\n\r\n", answer.len());
                if client.write_all(&[head.into_bytes(), answer].concat()).is_err() {
                    break;
                }
            }
            Reply::Marked => {
                let head = "HTTP/1.1 200 \r\nlikewise-stale: true\r\ncontent-length: 0\r\n\r\n";
                client.write_all(head.as_bytes()).unwrap();
            }
            Reply::Silence => {}
            Reply::BrokenOff(body) => {
                let head = format!("HTTP/1.1 200 \r\ncontent-length: {}\r\n\r\n", body.len());
                client.write_all(&[head.as_bytes(), &body[..body.len() / 2]].concat()).unwrap();
                break;
            }
            Reply::Closed => break,
        }
    }
    // This ends the thread that copies the answers. The node may have closed the connection already.
    let _ = node.shutdown(Shutdown::Both);
}

/// The head and the body of the next request, unless the command has ended.
fn read_request(input: &mut impl BufRead) -> Option<(String, String)> {
    let mut head = String::new();
    while !head.ends_with("\r\n\r\n") {
        input.read_line(&mut head).ok().filter(|&bytes| bytes > 0)?;
    }
    let length = head.lines().find_map(|line| line.strip_prefix("content-length: "));
    let mut body = vec![0; length.map_or(0, |length| length.parse().unwrap())];
    input.read_exact(&mut body).ok()?;
    Some((head, String::from_utf8(body).unwrap()))
}
