//! The settings of a connection, from an address and the `PG*` variables, with the names and the precedence of libpq.
//!
//! The driver's own parser reads no variables, and knows no settings for certificates.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use percent_encoding::percent_decode_str;

use crate::consumers::mirror::password_file;

/// The supported settings, each with its variable if it has one.
const SETTINGS: [(&str, Option<&str>); 23] = [
    ("host", Some("PGHOST")),
    ("hostaddr", Some("PGHOSTADDR")),
    ("port", Some("PGPORT")),
    ("dbname", Some("PGDATABASE")),
    ("user", Some("PGUSER")),
    ("password", Some("PGPASSWORD")),
    ("passfile", Some("PGPASSFILE")),
    ("options", Some("PGOPTIONS")),
    ("application_name", Some("PGAPPNAME")),
    ("connect_timeout", Some("PGCONNECT_TIMEOUT")),
    ("target_session_attrs", Some("PGTARGETSESSIONATTRS")),
    ("load_balance_hosts", Some("PGLOADBALANCEHOSTS")),
    ("channel_binding", Some("PGCHANNELBINDING")),
    ("sslmode", Some("PGSSLMODE")),
    ("sslnegotiation", Some("PGSSLNEGOTIATION")),
    ("sslrootcert", Some("PGSSLROOTCERT")),
    ("sslcert", Some("PGSSLCERT")),
    ("sslkey", Some("PGSSLKEY")),
    ("keepalives", None),
    ("keepalives_idle", None),
    ("keepalives_interval", None),
    ("keepalives_count", None),
    ("tcp_user_timeout", None),
];

/// The defaults that differ from those of the driver. They skip standbys, and notice a vanished server within 30 s.
const DEFAULTS: [(&str, &str); 8] = [
    ("port", "5432"),
    ("application_name", "likewise mirror"),
    ("connect_timeout", "10"),
    ("target_session_attrs", "read-write"),
    ("keepalives_idle", "10"),
    ("keepalives_interval", "5"),
    ("keepalives_count", "3"),
    ("tcp_user_timeout", "30000"),
];

/// The settings that name a file, each with the file in the home folder that is used if it exists.
const FILES: [(&str, &str); 4] = [
    ("passfile", ".pgpass"),
    ("sslrootcert", ".postgresql/root.crt"),
    ("sslcert", ".postgresql/postgresql.crt"),
    ("sslkey", ".postgresql/postgresql.key"),
];

/// Where the packages of most systems put the socket of the server.
const SOCKET_FOLDER: &str = "/var/run/postgresql";

/// The remedy for an address that can't be parsed. No error quotes the address, whose password may be in any part of it.
const FORM: &str = "write it like postgres://user:password@host:5432/name, with %40 for @, %2F for /, %3F for ?, \
                    %26 for & and %25 for % in a password";

/// Values by the name of their setting. It has no `Debug`, so that nothing can print the password.
#[derive(Default)]
pub(super) struct Settings(BTreeMap<&'static str, String>);

impl Settings {
    /// Reads the settings. The address overrides the variables, and those override the defaults.
    pub(super) fn read(
        address: Option<&str>,
        variable: impl Fn(&str) -> Option<String>,
    ) -> Result<Self, String> {
        let mut settings = Self::default();
        if let Some(address) = address {
            settings.parse(address.trim())?;
        }
        for (name, source) in SETTINGS {
            settings.complete(name, source.and_then(&variable));
        }
        if address.is_none()
            && ["host", "hostaddr", "dbname"].map(|it| settings.get(it)) == [None; 3]
        {
            return Err("no database is given; add an address such as postgres://user@host/name, \
                        or set PGHOST and PGDATABASE"
                .to_owned());
        }
        for (name, value) in DEFAULTS {
            settings.complete(name, Some(value.to_owned()));
        }
        for (name, file) in FILES {
            let file = variable("HOME").map(|home| PathBuf::from(home).join(file));
            settings
                .complete(name, file.filter(|it| it.exists()).map(|it| it.display().to_string()));
        }
        let local = if Path::new(SOCKET_FOLDER).exists() { SOCKET_FOLDER } else { "localhost" };
        settings.complete("host", Some(settings.get("hostaddr").unwrap_or(local).to_owned()));
        settings.complete("user", variable("USER"));
        settings.complete("dbname", settings.get("user").map(str::to_owned));
        if settings.get("password").is_none() {
            settings.complete("password", settings.saved_password());
        }
        Ok(settings)
    }

    pub(super) fn get(&self, name: &str) -> Option<&str> {
        self.0.get(name).map(String::as_str)
    }

    /// The hosts, ports and database, for messages.
    pub(super) fn target(&self) -> String {
        let [host, port, name] = ["host", "port", "dbname"].map(|it| self.get(it).unwrap_or(""));
        format!("{host}:{port}/{name}")
    }

    /// The settings that the driver knows, in its syntax.
    pub(super) fn for_driver(&self) -> String {
        let mut text = String::new();
        for (&name, value) in &self.0 {
            let name = match name {
                "passfile" | "sslmode" | "sslrootcert" | "sslcert" | "sslkey" => continue,
                "keepalives_count" => "keepalives_retries",
                name => name,
            };
            text += &format!("{name}='{}' ", value.replace('\\', "\\\\").replace('\'', "\\'"));
        }
        text
    }

    /// Gives a value to a setting that has none. An empty value is none.
    fn complete(&mut self, name: &'static str, value: Option<String>) {
        if let Some(value) = value.filter(|value| !value.is_empty()) {
            self.0.entry(name).or_insert(value);
        }
    }

    /// The password for the first host.
    fn saved_password(&self) -> Option<String> {
        let first = |name| self.get(name).and_then(|list| list.split(',').next());
        let host = first("host").filter(|&host| host != SOCKET_FOLDER).unwrap_or("localhost");
        let login = [host, first("port")?, self.get("dbname")?, self.get("user")?];
        password_file::load(Path::new(self.get("passfile")?), login)
    }

    /// Parses `postgres://user:password@host:port,host:port/name?setting=value`. All parts are optional.
    fn parse(&mut self, address: &str) -> Result<(), String> {
        let invalid = || format!("the address can't be parsed; {FORM}");
        let decoded = |text: &str| match percent_decode_str(text).decode_utf8() {
            Ok(text) => Ok(Some(text.into_owned())),
            Err(_) => Err(invalid()),
        };
        let schemes = ["postgres://", "postgresql://"];
        let rest = schemes.iter().find_map(|it| address.strip_prefix(it)).ok_or_else(invalid)?;
        let (authority, rest) = rest.split_at(rest.find(['/', '?']).unwrap_or(rest.len()));
        if rest.contains('@') {
            return Err(invalid());
        }
        let (path, query) = rest.split_once('?').unwrap_or((rest, ""));
        // The parameters come first, because they override the other parts.
        for parameter in query.split('&').filter(|parameter| !parameter.is_empty()) {
            let (name, value) = parameter.split_once('=').ok_or_else(invalid)?;
            match SETTINGS.iter().find(|(known, _)| *known == name) {
                Some((name, _)) => self.complete(name, decoded(value)?),
                // The name may be the rest of the password.
                None if self.get("password").is_some() => return Err(invalid()),
                None => return Err(format!("unsupported parameter {name:?}; remove it")),
            }
        }
        let (login, servers) = authority.rsplit_once('@').unwrap_or(("", authority));
        let (user, password) = login.split_once(':').unwrap_or((login, ""));
        let (hosts, ports): (Vec<_>, Vec<_>) = servers.split(',').map(host_and_port).unzip();
        if ports.iter().any(|port| !port.is_empty() && port.parse::<u16>().is_err()) {
            return Err(invalid());
        }
        self.complete("user", decoded(user)?);
        self.complete("password", decoded(password)?);
        self.complete("host", decoded(&hosts.join(","))?);
        self.complete("port", ports.iter().any(|it| !it.is_empty()).then(|| ports.join(",")));
        self.complete("dbname", decoded(path.trim_start_matches('/'))?);
        Ok(())
    }
}

/// Splits `host:port` or `[::1]:port`. The port may be missing.
fn host_and_port(server: &str) -> (&str, &str) {
    match server.strip_prefix('[').and_then(|rest| rest.split_once(']')) {
        Some((host, port)) => (host, port.trim_start_matches(':')),
        None => server.split_once(':').unwrap_or((server, "")),
    }
}

#[cfg(test)]
mod tests {
    use tokio_postgres::Config;

    use super::*;

    fn read(address: Option<&str>, variables: &[(&str, &str)]) -> Result<Settings, String> {
        let variables = BTreeMap::from_iter(variables.iter().copied());
        Settings::read(address, |name| variables.get(name).map(|&value| value.to_owned()))
    }

    #[test]
    fn the_address_overrides_the_variables() {
        let variables = [("PGHOST", "h"), ("PGPORT", "7"), ("PGUSER", "u"), ("PGPASSWORD", "p")];
        for (address, expected) in [
            (None, ["h:7/u", "u", "p"]),
            (Some("postgres://"), ["h:7/u", "u", "p"]),
            (Some("postgresql://ann@db/app\n"), ["db:7/app", "ann", "p"]),
            (Some("postgres://a%40b:x@y:%2F@[::1]:8/a%20b"), ["::1:8/a b", "a@b", "x@y:/"]),
            (Some("postgres://a:1,b/app?user=ann&password=%26"), ["a,b:1,/app", "ann", "&"]),
            (Some("postgres://db/app?host=/tmp&port=9"), ["/tmp:9/app", "u", "p"]),
        ] {
            let settings = read(address, &variables).unwrap();
            let [user, password] = ["user", "password"].map(|name| settings.get(name).unwrap());
            assert_eq!([&settings.target(), user, password], expected);
        }
        assert!(read(None, &[("PGUSER", "u")]).err().unwrap().contains("no database"));
    }

    #[test]
    fn the_driver_gets_each_value_unchanged() {
        let password = r"a' host='b\";
        let settings = read(Some("postgres://db?sslmode=verify-full"), &[("PGPASSWORD", password)]);
        let config: Config = settings.unwrap().for_driver().parse().unwrap();
        assert_eq!(config.get_password(), Some(password.as_bytes()));
        assert_eq!((config.get_hosts().len(), config.get_keepalives_retries()), (1, Some(3)));
    }

    #[test]
    fn errors_show_no_part_of_a_password() {
        for address in [
            "mysql://ann:secret@db",
            "host=db password=secret",
            "postgres://ann:secret/secret@db/app",
            "postgres://ann:12/secret@db/app",
            "postgres://ann:secret?secret=1@db/app",
            "postgres://ann:secret",
            "postgres://ann:secret%ff@db",
            "postgres://db?password=a&secret=1",
            "postgres://db?password=a&secret",
        ] {
            let error = read(Some(address), &[]).err().unwrap();
            assert!(error.contains("postgres://user") && !error.contains("secret"), "{error}");
        }
        let error = read(Some("postgres://ann:secret@db?schema=public"), &[]).err().unwrap();
        assert_eq!(error, "unsupported parameter \"schema\"; remove it");
    }
}
