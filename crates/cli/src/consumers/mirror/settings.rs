//! The settings of a connection, from an address, a service and the `PG*` variables, with the names and the precedence of
//! libpq.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use crate::consumers::mirror::address::{self, Pairs};
use crate::consumers::mirror::{password_file, service_file};
use crate::output::note;

/// The supported settings, each with its variable if it has one.
const SETTINGS: [(&str, Option<&str>); 30] = [
    ("service", Some("PGSERVICE")),
    ("host", Some("PGHOST")),
    ("hostaddr", Some("PGHOSTADDR")),
    ("port", Some("PGPORT")),
    ("dbname", Some("PGDATABASE")),
    ("user", Some("PGUSER")),
    ("password", Some("PGPASSWORD")),
    ("passfile", Some("PGPASSFILE")),
    ("options", Some("PGOPTIONS")),
    ("application_name", Some("PGAPPNAME")),
    ("fallback_application_name", None),
    ("connect_timeout", Some("PGCONNECT_TIMEOUT")),
    ("target_session_attrs", Some("PGTARGETSESSIONATTRS")),
    ("load_balance_hosts", Some("PGLOADBALANCEHOSTS")),
    ("channel_binding", Some("PGCHANNELBINDING")),
    ("sslmode", Some("PGSSLMODE")),
    ("sslnegotiation", Some("PGSSLNEGOTIATION")),
    ("sslrootcert", Some("PGSSLROOTCERT")),
    ("sslcert", Some("PGSSLCERT")),
    ("sslkey", Some("PGSSLKEY")),
    ("sslsni", Some("PGSSLSNI")),
    ("ssl_min_protocol_version", Some("PGSSLMINPROTOCOLVERSION")),
    ("sslcertmode", None),
    ("gssencmode", None),
    ("replication", None),
    ("keepalives", None),
    ("keepalives_idle", None),
    ("keepalives_interval", None),
    ("keepalives_count", None),
    ("tcp_user_timeout", None),
];

/// The settings of which the mirror can honor only these values. It always looks for a server that accepts writes.
const LIMITED: [(&str, &[&str]); 5] = [
    ("target_session_attrs", &["read-write", "primary", "any", "prefer-standby"]),
    ("ssl_min_protocol_version", &["TLSv1.2", "TLSv1.3", "TLSv1.1", "TLSv1"]),
    ("sslcertmode", &["allow"]),
    ("gssencmode", &["disable", "prefer"]),
    ("replication", &["false", "off", "no", "0"]),
];

/// The settings of libpq that make no difference to the mirror. One that demands a check, such as `sslcrl`, must not be here.
const IGNORED: [&str; 8] = [
    "client_encoding",
    "sslcompression",
    "sslpassword",
    "ssl_max_protocol_version",
    "max_protocol_version",
    "krbsrvname",
    "gsslib",
    "gssdelegation",
];

/// The variables with which libpq makes a connection safer, but which the mirror does not read. Each comes with the values
/// that demand nothing.
const UNREAD_DEMANDS: [(&str, &[&str]); 7] = [
    ("PGSSLCRL", &[]),
    ("PGSSLCRLDIR", &[]),
    ("PGREQUIREPEER", &[]),
    ("PGREQUIREAUTH", &[]),
    ("PGREQUIRESSL", &["0"]),
    ("PGSSLCERTMODE", &["allow"]),
    ("PGGSSENCMODE", &["disable", "prefer"]),
];

/// The defaults that differ from those of the driver. They notice a vanished server within 30 s.
const DEFAULTS: [(&str, &str); 7] = [
    ("port", PORT),
    ("application_name", "likewise mirror"),
    ("connect_timeout", "10"),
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

const PORT: &str = "5432";

/// Where the packages of most systems put the socket of the server.
const SOCKET_FOLDER: &str = "/var/run/postgresql";

/// Values by the name of their setting. It has no `Debug`, so that nothing can print the password.
#[derive(Clone, Default)]
pub(super) struct Settings(BTreeMap<&'static str, String>);

/// A warning for each variable that demands a check which the mirror does not make. The variable may be meant for other
/// programs, so the mirror still connects.
pub(super) fn warnings(variable: impl Fn(&str) -> Option<String>) -> Vec<String> {
    let is_demanding = |(name, harmless): &(&str, &[&str])| {
        variable(name).is_some_and(|value| !value.is_empty() && !harmless.contains(&value.as_str()))
    };
    let warning = |(name, _)| {
        format!(
            "warning: the mirror ignores {name}, and connects without the check that it demands; if you need that \
             check, connect through a local pooler such as PgBouncer; otherwise unset the variable"
        )
    };
    UNREAD_DEMANDS.into_iter().filter(is_demanding).map(warning).collect()
}

impl Settings {
    /// Reads the settings. The address overrides the service, that overrides the variables, and those override the defaults.
    pub(super) fn read(
        address: Option<&str>,
        variable: impl Fn(&str) -> Option<String>,
    ) -> Result<Self, String> {
        let mut settings = Self::default();
        if let Some(address) = address {
            settings.add(address::parse(address.trim()).ok_or(address::INVALID)?)?;
        }
        settings.add_service(&variable)?;
        for (name, source) in SETTINGS {
            settings.complete(name, source.and_then(&variable));
        }
        if address.is_none()
            && ["host", "hostaddr", "dbname"].map(|name| settings.get(name)) == [None; 3]
        {
            return Err("no database is given; add an address such as postgres://user@host/name, \
                        or set PGHOST and PGDATABASE"
                .to_owned());
        }
        for (name, values) in LIMITED {
            let is_supported =
                |value: &str| values.iter().any(|known| known.eq_ignore_ascii_case(value));
            if let Some(value) = settings.get(name).filter(|value| !is_supported(value)) {
                return Err(format!(
                    "the mirror does not support {name}={value}; use {}",
                    values[0]
                ));
            }
        }
        let fallback = settings.0.remove("fallback_application_name");
        settings.complete("application_name", fallback);
        for (name, value) in DEFAULTS {
            settings.complete(name, Some(value.to_owned()));
        }
        for (name, file) in FILES {
            let file = variable("HOME").map(|home| PathBuf::from(home).join(file));
            let existing = file.filter(|file| file.exists());
            settings.complete(name, existing.map(|file| file.display().to_string()));
        }
        let host = settings.get("hostaddr").unwrap_or_else(|| local_host());
        settings.complete("host", Some(host.to_owned()));
        settings.complete("user", variable("USER"));
        settings.complete("dbname", settings.get("user").map(str::to_owned));
        Ok(settings)
    }

    /// Divides the settings into those of each host, with its own port and its own password from the password file.
    pub(super) fn of_each_host(&self) -> Result<Vec<Self>, String> {
        let list =
            |name| Vec::from_iter(self.get(name).into_iter().flat_map(|text| text.split(',')));
        let (hosts, addresses, ports) = (list("host"), list("hostaddr"), list("port"));
        if ![0, hosts.len()].contains(&addresses.len()) || ![1, hosts.len()].contains(&ports.len())
        {
            let count = hosts.len();
            return Err(format!(
                "there are {count} hosts; give as many values of port and hostaddr"
            ));
        }
        let of_host = |(index, &host): (usize, &&str)| {
            let mut settings = self.clone();
            settings.0.retain(|name, _| !["host", "hostaddr", "port"].contains(name));
            let (address, port) = (addresses.get(index).copied(), ports[index % ports.len()]);
            // An empty item of a list stands for the default.
            for (name, value) in [
                ("hostaddr", address),
                ("host", Some(host)),
                ("host", address),
                ("host", Some(local_host())),
                ("port", Some(port)),
                ("port", Some(PORT)),
            ] {
                settings.complete(name, value.map(str::to_owned));
            }
            if settings.get("password").is_none() {
                settings.complete("password", settings.saved_password());
            }
            settings
        };
        Ok(hosts.iter().enumerate().map(of_host).collect())
    }

    pub(super) fn get(&self, name: &str) -> Option<&str> {
        self.0.get(name).map(String::as_str)
    }

    /// The hosts, ports and database, for messages.
    pub(super) fn target(&self) -> String {
        let [host, port, name] = ["host", "port", "dbname"].map(|key| self.get(key).unwrap_or(""));
        format!("{host}:{port}/{name}")
    }

    /// The settings that the driver knows, in its syntax.
    pub(super) fn for_driver(&self) -> String {
        let mut text = String::new();
        for (&name, value) in &self.0 {
            let name = match name {
                "service" | "passfile" | "target_session_attrs" | "gssencmode" | "replication" => {
                    continue;
                }
                name if name.starts_with("ssl") && name != "sslnegotiation" => continue,
                "keepalives_count" => "keepalives_retries",
                name => name,
            };
            // libpq allows spaces around a number, and the driver does not.
            let is_number =
                name == "port" || name.starts_with("keepalives") || name.ends_with("_timeout");
            let value = if is_number { value.trim() } else { value };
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

    /// The password for the only host.
    fn saved_password(&self) -> Option<String> {
        let host = self.get("host").filter(|&host| host != SOCKET_FOLDER).unwrap_or("localhost");
        let login = [host, self.get("port")?, self.get("dbname")?, self.get("user")?];
        password_file::load(Path::new(self.get("passfile")?), login)
    }

    /// Completes the settings with those of the service that the address or `PGSERVICE` names.
    fn add_service(&mut self, variable: &impl Fn(&str) -> Option<String>) -> Result<(), String> {
        if let Some(service) = self.get("service") {
            return self.add(service_file::load(service, variable)?);
        }
        let variable_if_set = |name| variable(name).filter(|value| !value.is_empty());
        let Some(service) = variable_if_set("PGSERVICE") else { return Ok(()) };
        let added = service_file::load(&service, variable).and_then(|pairs| self.add(pairs));
        let is_named =
            |(setting, name)| self.get(setting).is_some() || variable_if_set(name).is_some();
        let names_database =
            [("host", "PGHOST"), ("dbname", "PGDATABASE")].into_iter().any(is_named);
        match added {
            // The variable may be meant for other programs, because the mirror's database is named without it.
            Err(problem) if names_database => {
                note(&format!("warning: ignoring PGSERVICE={service}: {problem}"));
                Ok(())
            }
            added => added,
        }
    }

    /// Completes the settings with those of an address or a service.
    fn add(&mut self, pairs: Pairs) -> Result<(), String> {
        let mut added = BTreeMap::new();
        let mut previous = String::new();
        for (name, value) in pairs {
            match SETTINGS.iter().find(|(known, _)| *known == name) {
                Some((known, _)) => drop(added.insert(*known, value)),
                None if IGNORED.contains(&name.as_str()) => {}
                // The name may be a part of the password.
                None if previous.ends_with("password") || value.contains('@') => {
                    return Err(address::INVALID.to_owned());
                }
                None => return Err(format!("unsupported parameter {name:?}; remove it")),
            }
            previous = name;
        }
        added.into_iter().for_each(|(name, value)| self.complete(name, Some(value)));
        Ok(())
    }
}

/// The host of an address that names none.
fn local_host() -> &'static str {
    if Path::new(SOCKET_FOLDER).exists() { SOCKET_FOLDER } else { "localhost" }
}

#[cfg(test)]
mod tests {
    use tokio_postgres::Config;

    use super::*;

    #[test]
    fn each_ignored_demand_for_security_gets_a_warning() {
        let variables = BTreeMap::from([
            ("PGSSLCRL", "revoked.pem"),
            ("PGSSLCRLDIR", ""),
            ("PGGSSENCMODE", "prefer"),
            ("PGSSLCERTMODE", "require"),
        ]);
        let warnings = warnings(|name| variables.get(name).map(|&value| value.to_owned()));
        assert_eq!(warnings.len(), 2, "{warnings:?}");
        assert!(warnings[0].contains("PGSSLCRL,") && warnings[1].contains("PGSSLCERTMODE"));
    }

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
            (Some("postgres://db:8/app?user=x&user=ann@shop"), ["db:8/app", "ann@shop", "p"]),
            (Some("postgres://ann:a?b@db?application_name=a@b"), ["db:7/ann", "ann", "a?b"]),
            (Some("postgres://ann@db:8/a@b?ssl=true"), ["db:8/a@b", "ann", "p"]),
            (Some(r"host=x host = db password='a \'b' user=a\ b"), ["db:7/a b", "a b", "a 'b"]),
            (Some("app"), ["h:7/app", "u", "p"]),
        ] {
            let settings = read(address, &variables).unwrap();
            let [user, password] = ["user", "password"].map(|name| settings.get(name).unwrap());
            assert_eq!([&settings.target(), user, password], expected);
        }
        assert!(read(None, &[("PGUSER", "u")]).err().unwrap().contains("no database"));
    }

    #[test]
    fn a_service_ranks_between_the_address_and_the_variables() {
        let home = tempfile::tempdir().unwrap();
        let text = "[a]\nuser=no\n\n[shop]\r\n# Production\nhost=db\nport=8\n[z]\ndbname=no\n";
        std::fs::write(home.path().join(".pg_service.conf"), text).unwrap();
        let home = home.path().to_str().unwrap();
        let variables = [("HOME", home), ("PGSYSCONFDIR", home), ("PGHOST", "h"), ("PGUSER", "u")];
        assert_eq!(read(Some("service=shop port=9"), &variables).unwrap().target(), "db:9/u");
        assert!(read(Some("service=other"), &variables).err().unwrap().contains("[other]"));
    }

    #[test]
    fn variables_for_other_programs_do_not_stop_a_mirror_whose_database_is_named() {
        let empty = tempfile::tempdir().unwrap();
        let variables = [
            ("PGSYSCONFDIR", empty.path().to_str().unwrap()),
            ("PGSERVICE", "missing"),
            ("PGSSLMINPROTOCOLVERSION", "tlsv1.2"),
        ];
        assert_eq!(read(Some("postgres://db/app"), &variables).unwrap().target(), "db:5432/app");
        assert!(read(None, &[&variables[..], &[("PGHOST", "db")]].concat()).is_ok());
        assert!(read(None, &variables).err().unwrap().contains("[missing]"));
    }

    #[test]
    fn a_demand_that_the_mirror_can_not_meet_is_refused() {
        for demand in [
            "gssencmode=require",
            "sslcrl=revoked.pem",
            "replication=true",
            "target_session_attrs=standby",
        ] {
            let error = read(Some(&format!("host=db {demand}")), &[]).err().unwrap();
            assert!(error.contains(demand.split('=').next().unwrap()), "{error}");
        }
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
            "host=db password='secret",
            "host=db password=a secret",
            "host=db password=a secret=1",
            "ann:secret@db/app?sslmode=require",
            "postgres://ann:secret/secret@db/app",
            "postgres://ann:12/secret@db/app",
            "postgres://ann:12/a?secret=1@db/app",
            "postgres://db?password=secret@secret",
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
