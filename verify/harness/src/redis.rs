//! A minimal Redis client, a node for it, and commands to send.

use std::fmt;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::{SocketAddr, TcpStream};

use crate::node::Node;
use crate::wait::TIMEOUT;

pub mod conversation;
pub mod random;

/// A reply.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Reply {
    /// A simple string.
    Word(String),
    /// An error.
    Error(String),
    /// An integer.
    Integer(i64),
    /// A double of RESP3.
    Double(String),
    /// A bulk string.
    Text(String),
    /// A null.
    Nothing,
    /// An array.
    List(Vec<Self>),
    /// Sorted, because a set has no order.
    Set(Vec<Self>),
    /// Keys and values in turn.
    Map(Vec<Self>),
}

/// In the notation of `conversation.txt`.
impl fmt::Display for Reply {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let list = |f: &mut fmt::Formatter<'_>, [open, close]: [char; 2], items: &[Self]| {
            let items: Vec<String> = items.iter().map(Self::to_string).collect();
            write!(f, "{open}{}{close}", items.join(" "))
        };
        match self {
            Self::Word(word) => write!(f, "+{word}"),
            Self::Error(text) => write!(f, "-{text}"),
            Self::Integer(number) => write!(f, "{number}"),
            Self::Double(number) => write!(f, ",{number}"),
            Self::Text(text) => write!(f, "{text:?}"),
            Self::Nothing => write!(f, "nothing"),
            Self::List(items) => list(f, ['[', ']'], items),
            Self::Set(items) => list(f, ['{', '}'], items),
            Self::Map(items) => list(f, ['(', ')'], items),
        }
    }
}

/// A connection.
#[derive(Debug)]
pub struct Client(BufReader<TcpStream>);

impl Client {
    /// Connects to a port on loopback.
    ///
    /// # Errors
    /// If no server listens there.
    pub fn connect(port: u16) -> io::Result<Self> {
        let stream = TcpStream::connect(("127.0.0.1", port))?;
        stream.set_read_timeout(Some(TIMEOUT))?;
        Ok(Self(BufReader::new(stream)))
    }

    /// Connects to the Redis port of a node.
    pub fn of(node: &Node) -> Self {
        Self::connect(port(node)).unwrap()
    }

    /// Sends bytes as they are.
    pub fn send(&mut self, bytes: &[u8]) {
        self.0.get_mut().write_all(bytes).unwrap();
    }

    /// The socket, to set its options or to send from another thread.
    pub fn socket(&self) -> &TcpStream {
        self.0.get_ref()
    }

    /// Waits until the next reply has begun, and leaves it unread.
    pub fn wait_for_reply(&mut self) {
        assert!(!self.0.fill_buf().unwrap().is_empty());
    }

    /// Closes the sending side of the connection.
    pub fn close_write(&mut self) {
        self.0.get_mut().shutdown(std::net::Shutdown::Write).unwrap();
    }

    /// Sends one command and returns the reply.
    pub fn ask(&mut self, arguments: &[&str]) -> Reply {
        self.send(&command(arguments));
        self.reply()
    }

    /// Like [`Self::ask`], for a command whose arguments contain no spaces. Returns the reply as text.
    pub fn say(&mut self, line: &str) -> String {
        self.ask(&line.split(' ').collect::<Vec<_>>()).to_string()
    }

    /// Sends a command whose reply is a text.
    pub fn text(&mut self, arguments: &[&str]) -> String {
        match self.ask(arguments) {
            Reply::Text(text) => text,
            other => panic!("not a text: {other}"),
        }
    }

    /// The next reply.
    pub fn reply(&mut self) -> Reply {
        self.try_reply().unwrap()
    }

    /// The next reply.
    ///
    /// # Errors
    /// If the connection ends before the reply.
    pub fn try_reply(&mut self) -> io::Result<Reply> {
        let mut line = String::new();
        if self.0.read_line(&mut line)? == 0 {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
        let line = line.strip_suffix("\r\n").expect("the line does not end with CRLF");
        let (sign, rest) = line.split_at(1);
        let number = || rest.parse::<i64>().expect("the line has no valid number");
        Ok(match sign {
            "+" => Reply::Word(rest.to_owned()),
            "-" => Reply::Error(rest.to_owned()),
            ":" => Reply::Integer(number()),
            "," => Reply::Double(rest.to_owned()),
            "_" => Reply::Nothing,
            "$" | "*" if number() < 0 => Reply::Nothing,
            "$" | "=" => {
                let mut text = vec![0; number() as usize + 2];
                self.0.read_exact(&mut text)?;
                assert!(text.ends_with(b"\r\n"));
                text.truncate(text.len() - 2);
                Reply::Text(String::from_utf8(text).unwrap())
            }
            "*" => Reply::List(self.items(number())?),
            "%" => Reply::Map(self.items(number() * 2)?),
            "~" => {
                let mut items = self.items(number())?;
                items.sort_by_key(Reply::to_string);
                Reply::Set(items)
            }
            other => panic!("unknown reply type {other:?}"),
        })
    }

    /// The bytes of the next reply. If it is unordered, the items of its lists are sorted.
    ///
    /// # Errors
    /// If the connection ends before the reply.
    pub fn raw_reply(&mut self, is_unordered: bool) -> io::Result<Vec<u8>> {
        let mut reply = Vec::new();
        if self.0.read_until(b'\n', &mut reply)? == 0 {
            return Err(io::ErrorKind::UnexpectedEof.into());
        }
        let line = std::str::from_utf8(&reply[1..]).unwrap().trim_end();
        let items = match (reply[0], line.parse::<usize>()) {
            (b'$' | b'=', Ok(len)) => {
                let start = reply.len();
                reply.resize(start + len + 2, 0);
                self.0.read_exact(&mut reply[start..])?;
                return Ok(reply);
            }
            (b'*' | b'~', Ok(len)) => len,
            (b'%', Ok(len)) => len * 2,
            _ => return Ok(reply),
        };
        let items = (0..items).map(|_| self.raw_reply(is_unordered));
        let mut items = items.collect::<io::Result<Vec<_>>>()?;
        if is_unordered {
            items.sort_unstable();
        }
        reply.extend(items.concat());
        Ok(reply)
    }

    /// Everything until the server closes the connection.
    pub fn rest(&mut self) -> String {
        let mut rest = Vec::new();
        self.0.read_to_end(&mut rest).unwrap();
        String::from_utf8(rest).unwrap()
    }

    /// The address of this client.
    pub fn address(&self) -> SocketAddr {
        self.0.get_ref().local_addr().unwrap()
    }

    fn items(&mut self, many: i64) -> io::Result<Vec<Reply>> {
        (0..many).map(|_| self.try_reply()).collect()
    }
}

/// The texts of a list or a set.
pub fn texts(reply: Reply) -> Vec<String> {
    let (Reply::List(items) | Reply::Set(items)) = reply else { panic!("not a list: {reply}") };
    let text = |item| match item {
        Reply::Text(text) => text,
        other => panic!("not a text: {other}"),
    };
    items.into_iter().map(text).collect()
}

/// The next cursor and the names in the reply to a scan.
pub fn scanned(reply: Reply) -> (String, Vec<String>) {
    let Reply::List(items) = reply else { panic!("not a list: {reply}") };
    let [Reply::Text(next), names] = &items[..] else { panic!("{items:?}") };
    // Clients in JavaScript need exact doubles.
    assert!(next.parse::<u64>().unwrap() < 1 << 53, "{next}");
    (next.clone(), texts(names.clone()))
}

/// An encoded command.
pub fn command(arguments: &[&str]) -> Vec<u8> {
    binary_command(arguments)
}

/// An encoded command whose arguments need not be UTF-8.
pub fn binary_command(arguments: &[impl AsRef<[u8]>]) -> Vec<u8> {
    let mut bytes = format!("*{}\r\n", arguments.len()).into_bytes();
    for argument in arguments {
        let argument = argument.as_ref();
        write!(bytes, "${}\r\n", argument.len()).unwrap();
        bytes.extend(argument);
        bytes.extend(b"\r\n");
    }
    bytes
}

/// A node in memory with a Redis port and these settings.
pub fn node(more: &[&str]) -> Node {
    let memory = ["--redis", "127.0.0.1:0", "--in-memory"];
    Node::start("unused".as_ref(), &[&memory, more].concat())
}

/// The Redis port of a node.
pub fn port(node: &Node) -> u16 {
    let address = node.redis.as_ref().expect("the node has no Redis port");
    address.rsplit(':').next().unwrap().parse().unwrap()
}
