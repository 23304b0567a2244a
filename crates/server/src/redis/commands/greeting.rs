//! Commands about the connection: authentication, protocol version and name.

use crate::redis::arguments::{NOT_AN_INTEGER, SYNTAX_ERROR};
use crate::redis::commands::client::plain;
use crate::redis::commands::wait::Copies;
use crate::redis::protocol::reply::{Protocol, Wanted};
use crate::redis::protocol::request::{Arguments, number};
use crate::redis::session::{CommandError, Session};

/// The user of clients without a token.
const DEFAULT_USER: &[u8] = b"default";

impl Session {
    pub(crate) fn ping(&mut self, arguments: Arguments<'_>) -> Result<(), CommandError> {
        match arguments.len() {
            1 => self.replies.word("PONG"),
            2 => self.replies.text(arguments.at(1)),
            _ => return Err("ERR wrong number of arguments for 'ping' command".into()),
        }
        Ok(())
    }

    /// `HELLO [2|3 [AUTH user token] [SETNAME name]]`. An error in any part leaves the session unchanged.
    pub(crate) fn hello(&mut self, arguments: Arguments<'_>) -> Result<(), CommandError> {
        let protocol = match arguments.at(1) {
            _ if arguments.len() == 1 => self.replies.protocol,
            b"2" => Protocol::Two,
            b"3" => Protocol::Three,
            other => {
                number(other).ok_or("ERR Protocol version is not an integer or out of range")?;
                return Err("NOPROTO unsupported protocol version".into());
            }
        };
        let (mut login, mut name) = (None, None);
        let mut rest = arguments.from(2);
        while let Some(option) = rest.next() {
            let wrong = || {
                let option = String::from_utf8_lossy(option);
                format!("ERR Syntax error in HELLO option '{option}'")
            };
            if option.eq_ignore_ascii_case(b"auth") {
                login = Some(rest.next().zip(rest.next()).ok_or_else(wrong)?);
            } else if option.eq_ignore_ascii_case(b"setname") {
                name = Some(plain("Client names", rest.next().ok_or_else(wrong)?)?);
            } else {
                return Err(wrong().into());
            }
        }
        match login {
            Some((user, token)) => self.log_in(user, token)?,
            None if self.must_authenticate() => {
                return Err("NOAUTH HELLO must be called with the client already authenticated, otherwise the HELLO \
                            <proto> AUTH <user> <pass> option can be used to authenticate the client and select the \
                            RESP protocol version at the same time"
                    .into());
            }
            None => {}
        }
        let mut label = self.client.label.lock();
        label.name = name.unwrap_or_else(|| std::mem::take(&mut label.name));
        label.protocol = protocol;
        drop(label);
        self.replies.protocol = protocol;
        self.describe_session();
        Ok(())
    }

    fn describe_session(&mut self) {
        let (number, replies) = (self.client.number, &mut self.replies);
        replies.map(7);
        replies.text("server");
        replies.text("likewise");
        replies.text("version");
        replies.text(env!("CARGO_PKG_VERSION"));
        replies.text("proto");
        replies.integer(replies.protocol.number());
        replies.text("id");
        replies.count(number);
        replies.text("mode");
        replies.text("standalone");
        replies.text("role");
        replies.text("master");
        replies.text("modules");
        replies.list(0);
    }

    /// `AUTH [user] token`
    pub(crate) fn auth(&mut self, arguments: Arguments<'_>) -> Result<(), CommandError> {
        if arguments.len() > 3 {
            return Err(SYNTAX_ERROR.into());
        }
        if self.api.access.is_open() && arguments.len() == 2 {
            return Err("ERR AUTH <password> called without any password configured for the default user. Are you \
                        sure your configuration is correct?"
                .into());
        }
        let user = if arguments.len() == 3 { arguments.at(1) } else { DEFAULT_USER };
        self.log_in(user, arguments.at(arguments.len() - 1))?;
        self.replies.word("OK");
        Ok(())
    }

    /// A token identifies the client, whatever the user. Without access control there is only the default user, who
    /// needs no token.
    fn log_in(&mut self, user: &[u8], token: &[u8]) -> Result<(), CommandError> {
        if self.api.access.is_open() {
            let is_known = user == DEFAULT_USER;
            let error = "WRONGPASS invalid username-password pair or user is disabled.";
            return is_known.then_some(()).ok_or_else(|| error.into());
        }
        // A token that is not UTF-8 can't be valid.
        let token = std::str::from_utf8(token).unwrap_or_default();
        self.authenticate(token)
    }

    pub(crate) fn select(&mut self, arguments: Arguments<'_>) -> Result<(), CommandError> {
        match number(arguments.at(1)) {
            Some(0) => self.replies.word("OK"),
            Some(_) => return Err("ERR DB index is out of range".into()),
            None => return Err(NOT_AN_INTEGER.into()),
        }
        Ok(())
    }

    /// `RESET`: returns the connection to its initial state, unauthenticated and with RESP2.
    pub(crate) fn reset(&mut self) {
        self.transaction = None;
        self.copies = Copies::default();
        self.log_out();
        let mut label = self.client.label.lock();
        label.name.clear();
        label.protocol = Protocol::Two;
        drop(label);
        self.replies.protocol = Protocol::Two;
        if self.replies.wanted == Wanted::None {
            self.replies.wanted = Wanted::All;
        }
        self.replies.word("RESET");
    }
}
