//! `CLIENT`: describes the connection, and lists and disconnects others.

use crate::redis::arguments::SYNTAX_ERROR;
use crate::redis::arguments::subcommands::{self, Subcommand};
use crate::redis::commands::Acl;
use crate::redis::connected::Client;
use crate::redis::protocol::reply::Wanted;
use crate::redis::protocol::request::{Arguments, number};
use crate::redis::session::{CommandError, Next, Session};

/// Bytes of a client's name, or that of its library. A longer one is an error.
const NAME_BYTES_MAX: usize = 256;

const SUBCOMMANDS: [Subcommand; 10] = [
    ("GETNAME", 2),
    ("ID", 2),
    ("INFO", 2),
    ("KILL", -3),
    ("LIST", -2),
    ("NO-EVICT", 3),
    ("NO-TOUCH", 3),
    ("REPLY", 3),
    ("SETINFO", 4),
    ("SETNAME", 3),
];

impl Session {
    pub(crate) fn client(&mut self, arguments: Arguments<'_>) -> Result<Next, CommandError> {
        match self.find_client_subcommand(arguments)? {
            "ID" => self.replies.count(self.client.number),
            "GETNAME" => match &self.client.label.lock().name {
                name if name.is_empty() => self.replies.nothing(),
                name => self.replies.text(name),
            },
            "SETNAME" => {
                self.client.label.lock().name = plain("Client names", arguments.at(2))?;
                self.replies.word("OK");
            }
            "SETINFO" => self.set_library(arguments.at(2), arguments.at(3))?,
            "INFO" => self.replies.page(&self.client.describe()),
            "LIST" => self.list_clients(arguments)?,
            "KILL" => return self.kill_clients(arguments),
            "REPLY" => self.set_wanted(arguments.at(2))?,
            // NO-EVICT and NO-TOUCH: likes are never evicted.
            _ => match arguments.at(2).to_ascii_lowercase().as_slice() {
                b"on" | b"off" => self.replies.word("OK"),
                _ => return Err(SYNTAX_ERROR.into()),
            },
        }
        Ok(Next::Continue)
    }

    /// Finds the subcommand and checks its arity and the client's permission.
    pub(crate) fn find_client_subcommand(
        &mut self,
        arguments: Arguments<'_>,
    ) -> Result<&'static str, CommandError> {
        let subcommand = subcommands::find("client", &SUBCOMMANDS, arguments)?;
        if matches!(subcommand, "LIST" | "KILL") {
            self.check_permission(Acl::Admin)?;
        }
        Ok(subcommand)
    }

    fn set_library(&mut self, option: &[u8], value: &[u8]) -> Result<(), CommandError> {
        let mut label = self.client.label.lock();
        match option.to_ascii_lowercase().as_slice() {
            b"lib-name" => label.library = plain("lib-name", value)?,
            b"lib-ver" => label.library_version = plain("lib-ver", value)?,
            _ => {
                let option = String::from_utf8_lossy(option);
                return Err(format!("ERR Unrecognized option '{option}'").into());
            }
        }
        drop(label);
        self.replies.word("OK");
        Ok(())
    }

    fn set_wanted(&mut self, wanted: &[u8]) -> Result<(), CommandError> {
        match wanted.to_ascii_lowercase().as_slice() {
            b"on" => {
                self.replies.wanted = Wanted::All;
                self.replies.word("OK");
            }
            b"off" => self.replies.wanted = Wanted::None,
            b"skip" if self.replies.wanted == Wanted::None => {}
            b"skip" => self.replies.wanted = Wanted::AllButNext,
            _ => return Err(SYNTAX_ERROR.into()),
        }
        Ok(())
    }

    /// `CLIENT LIST [TYPE type | ID id…]`
    fn list_clients(&mut self, arguments: Arguments<'_>) -> Result<(), CommandError> {
        let option = arguments.at(2).to_ascii_lowercase();
        let mut clients = self.client.all();
        match (option.as_slice(), arguments.len()) {
            (_, 2) => {}
            (b"type", 4) => {
                let is_normal = is_normal(arguments.at(3))?;
                clients.retain(|_| is_normal);
            }
            (b"id", 4..) => {
                let id = |id| number(id).ok_or("ERR Invalid client ID");
                let ids = arguments.from(3).map(id).collect::<Result<Vec<i64>, _>>()?;
                clients.retain(|client| ids.contains(&(client.number as i64)));
            }
            _ => return Err(SYNTAX_ERROR.into()),
        }
        let lines: String = clients.iter().map(|client| client.describe()).collect();
        self.replies.page(&lines);
        Ok(())
    }

    /// `CLIENT KILL address`, or `CLIENT KILL option value…`
    fn kill_clients(&mut self, arguments: Arguments<'_>) -> Result<Next, CommandError> {
        let has_options = arguments.len() > 3;
        let filter = if has_options {
            Filter::parse(arguments)?
        } else {
            Filter { address: Some(arguments.at(2)), ..Filter::default() }
        };
        let mut clients = self.client.all();
        clients.retain(|client| filter.matches(client));
        let own = self.client.number;
        if filter.skips_own {
            clients.retain(|client| client.number != own);
        }
        match clients.len() {
            killed if has_options => self.replies.count(killed as u64),
            0 => return Err("ERR No such client".into()),
            _ => self.replies.word("OK"),
        }
        // This client still gets its reply.
        clients.iter().filter(|client| client.number != own).for_each(|client| client.kill());
        let is_own_killed = clients.iter().any(|client| client.number == own);
        Ok(if is_own_killed { Next::Close } else { Next::Continue })
    }
}

/// Which clients `CLIENT KILL` disconnects.
#[derive(Default)]
struct Filter<'a> {
    id: Option<i64>,
    address: Option<&'a [u8]>,
    local_address: Option<&'a [u8]>,
    /// Whether another type of client is requested than there is.
    is_other_type: bool,
    skips_own: bool,
}

impl<'a> Filter<'a> {
    fn parse(arguments: Arguments<'a>) -> Result<Self, CommandError> {
        let mut filter = Self { skips_own: true, ..Self::default() };
        let mut options = arguments.from(2);
        while let Some(option) = options.next() {
            let value = options.next().ok_or(SYNTAX_ERROR)?;
            match option.to_ascii_lowercase().as_slice() {
                b"id" => {
                    let id = number(value).filter(|&id| id > 0);
                    filter.id = Some(id.ok_or("ERR client-id should be greater than 0")?);
                }
                b"addr" => filter.address = Some(value),
                b"laddr" => filter.local_address = Some(value),
                b"type" => filter.is_other_type = !is_normal(value)?,
                b"user" if value == b"default" => {}
                b"user" => {
                    let user = String::from_utf8_lossy(value);
                    return Err(format!("ERR No such user '{user}'").into());
                }
                b"skipme" => {
                    filter.skips_own = match value.to_ascii_lowercase().as_slice() {
                        b"yes" => true,
                        b"no" => false,
                        _ => return Err(SYNTAX_ERROR.into()),
                    }
                }
                _ => return Err(SYNTAX_ERROR.into()),
            }
        }
        Ok(filter)
    }

    fn matches(&self, client: &Client) -> bool {
        let is = |address: &[u8], expected: String| address == expected.as_bytes();
        !self.is_other_type
            && self.id.is_none_or(|id| id == client.number as i64)
            && self.address.is_none_or(|address| is(address, client.address.to_string()))
            && self.local_address.is_none_or(|local| is(local, client.local_address.to_string()))
    }
}

/// Whether a type of clients is `normal`, the only one here.
fn is_normal(name: &[u8]) -> Result<bool, CommandError> {
    match name.to_ascii_lowercase().as_slice() {
        b"normal" => Ok(true),
        b"master" | b"replica" | b"slave" | b"pubsub" => Ok(false),
        _ => Err(format!("ERR Unknown client type '{}'", String::from_utf8_lossy(name)).into()),
    }
}

/// Checks a name that becomes part of a line of `CLIENT LIST`.
pub(crate) fn plain(what: &str, name: &[u8]) -> Result<String, CommandError> {
    if name.len() > NAME_BYTES_MAX {
        return Err(format!("ERR {what} cannot have more than {NAME_BYTES_MAX} bytes.").into());
    }
    let is_plain = name.iter().all(|byte| matches!(byte, b'!'..=b'~'));
    let name = std::str::from_utf8(name).ok().filter(|_| is_plain);
    name.map(str::to_owned).ok_or_else(|| {
        format!("ERR {what} cannot contain spaces, newlines or special characters.").into()
    })
}
