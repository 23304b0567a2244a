//! How the mirror connects: its lease, reconnects, passwords and TLS.

use std::fs::Permissions;
use std::net::TcpListener;
use std::os::unix::fs::PermissionsExt;

use likewise_harness::postgres::{Postgres, USER, open_folder};
use rcgen::{BasicConstraints, CertificateParams, CertifiedIssuer, DnType, IsCa, KeyPair};
use rustix::process::Signal;

use crate::site::{Site, run_once};

/// A password that needs escapes in an address, in a password file, and for the driver.
const PASSWORD: &str = "secret:@/'\\ secret";
const PASSWORD_IN_ADDRESS: &str = "secret:%40%2F'%5C%20secret";

/// Starts a server with these files, on which the user `app` must log in as `rule` of pg_hba.conf says.
fn site_with(rule: &str, settings: &[&str], files: &[(&str, &str)]) -> Site {
    let folder = open_folder();
    let mut postgres = Postgres::create(folder.path(), settings);
    postgres.write_file("pg_hba.conf", &format!("host all {USER} 127.0.0.1/32 trust\n{rule}\n"));
    files.iter().for_each(|(name, text)| postgres.write_file(name, text));
    postgres.restart();
    postgres.query(&format!(
        "CREATE ROLE app LOGIN PASSWORD $${PASSWORD}$$; GRANT CREATE ON SCHEMA public TO app;
         CREATE ROLE signed LOGIN IN ROLE app"
    ));
    Site::with(postgres, folder)
}

/// Runs a mirror, which must end with this code and text, and never show the password.
#[track_caller]
fn expect(site: &Site, address: &[&str], variables: &[(&str, &str)], code: i32, text: &str) {
    let (found, log) = run_once(site.command().args(address).envs(variables.iter().copied()));
    assert!(found == code && log.contains(text), "exit code {found}: {log}");
    assert!(!log.contains("secret"), "{log}");
}

/// Writes a private file, and returns its path.
fn write(site: &Site, name: &str, text: &str) -> String {
    let file = site.folder.path().join(name);
    std::fs::write(&file, text).unwrap();
    std::fs::set_permissions(&file, Permissions::from_mode(0o600)).unwrap();
    file.to_str().unwrap().to_owned()
}

/// A self-signed certificate of a CA, which also names a host.
fn authority(name: &str) -> CertifiedIssuer<'static, KeyPair> {
    let mut parameters = CertificateParams::new([name.to_owned()]).unwrap();
    parameters.distinguished_name.push(DnType::CommonName, name);
    parameters.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
    CertifiedIssuer::self_signed(parameters, KeyPair::generate().unwrap()).unwrap()
}

/// A certificate for a host or a user, and its key.
fn signed(name: &str, authority: &CertifiedIssuer<'_, KeyPair>) -> [String; 2] {
    let mut parameters = CertificateParams::new([name.to_owned()]).unwrap();
    parameters.distinguished_name.push(DnType::CommonName, name);
    let key = KeyPair::generate().unwrap();
    [parameters.signed_by(&key, authority).unwrap().pem(), key.serialize_pem()]
}

#[test]
fn a_second_mirror_waits_and_takes_over() {
    let site = Site::start();
    let mut first = site.follow_until_caught_up(&["--rows"]);
    let mut second = site.follow(&["--rows"]);
    second.wait_for_log("waiting to take over");
    site.catch_up(&["--prefix", "other_"]);
    site.put("posts/p/likes/ann");
    site.wait_until_equal();
    assert!(!second.log().contains("mirroring"));
    assert!(first.process.stop().success());
    site.put("posts/p/likes/bob");
    second.wait_for_log("caught up");
    site.wait_until_equal();
    assert!(!second.log().contains("replaying"));
}

#[test]
fn a_frozen_mirror_loses_its_lease_and_a_killed_one_loses_it_at_once() {
    let site = Site::start();
    let mut first = site.follow_until_caught_up(&["--rows"]);
    let mut second = site.follow(&["--rows"]);
    second.wait_for_log("waiting to take over");
    first.process.signal(Signal::STOP);
    let move_end = |seconds: i32| {
        let end = format!("(split_part(files, ';', 4)::bigint + {seconds})::text");
        site.postgres.query(&format!(
            "UPDATE likewise_cursor SET files = regexp_replace(files, '[0-9]+$', {end})"
        ));
    };
    // This stands for the 30 s that the lease lasts.
    move_end(-30);
    site.put("posts/p/likes/ann");
    site.wait_until_equal();
    first.process.signal(Signal::CONT);
    first.wait_for_log("waiting to take over");
    second.process.signal(Signal::STOP);
    move_end(3600);
    drop(second);
    site.put("posts/p/likes/bob");
    site.wait_until_equal();
}

#[test]
fn the_mirror_waits_for_the_database_and_for_the_node() {
    let mut site = Site::start();
    site.postgres.kill();
    assert!(site.error(&[]).contains("that the server is running"));
    let mut mirror = site.follow(&["--rows"]);
    mirror.wait_for_log("retrying");
    site.postgres.restart();
    mirror.wait_for_log("caught up");
    site.postgres.query("SELECT pg_terminate_backend(pid) FROM pg_stat_activity WHERE application_name = 'likewise mirror'");
    site.put("posts/p/likes/ann");
    site.wait_until_equal();
    site.postgres.kill();
    site.put("posts/p/likes/bob");
    site.postgres.restart();
    site.wait_until_equal();
    site.node.kill();
    mirror.wait_for_log("can't reach");
    site.node.restart();
    site.delete("users/ann");
    site.wait_until_equal();
    assert_eq!(site.counts(), ["p|like|1"]);
}

#[test]
fn the_password_comes_from_the_address_a_variable_or_a_file_and_is_never_shown() {
    let site = site_with("host all app 127.0.0.1/32 scram-sha-256", &[], &[]);
    let (server, port) = (site.postgres.address, site.postgres.address.port().to_string());
    let with = |password: &str| format!("postgres://app:{password}@{server}/postgres");
    let (without, full) = (with(""), with(PASSWORD_IN_ADDRESS));
    expect(&site, &[&full], &[], 0, "caught up");
    expect(&site, &[], &[("LIKEWISE_MIRROR_DATABASE", &full)], 0, "caught up");
    let help = site.command().arg("--help").env("LIKEWISE_MIRROR_DATABASE", &full).output();
    let help = String::from_utf8(help.unwrap().stdout).unwrap();
    assert!(help.contains("LIKEWISE_MIRROR_DATABASE") && !help.contains("secret"), "{help}");
    expect(&site, &[&with("secret")], &[], 1, "password authentication failed");
    expect(&site, &[&with(PASSWORD)], &[], 2, "%2F for /");
    expect(&site, &[&without], &[], 1, "PGPASSWORD");
    expect(&site, &[&format!("{full}x")], &[], 1, "create the database");
    expect(&site, &[&full, "--schema", "other"], &[], 1, "permission denied");
    expect(&site, &[&format!("{full}?sslmode=require")], &[], 1, "does not support TLS");
    let variables = [
        ("PGHOST", "127.0.0.1"),
        ("PGPORT", &port),
        ("PGDATABASE", "postgres"),
        ("PGUSER", "app"),
        ("PGPASSWORD", PASSWORD),
    ];
    expect(&site, &[], &variables, 0, "caught up");
    let escaped = PASSWORD.replace('\\', "\\\\").replace(':', "\\:");
    let file = write(&site, ".pgpass", &format!("*:1:*:*:no\n127.0.0.1:{port}:*:app:{escaped}\n"));
    expect(&site, &[&without], &[], 0, "caught up");
    std::fs::set_permissions(&file, Permissions::from_mode(0o644)).unwrap();
    expect(&site, &[&without], &[], 1, "chmod 600");
    let (code, log) = run_once(&mut likewise_harness::mirror::command(&full, site.folder.path()));
    assert!(code == 2 && log.contains("--url") && !log.contains("secret"), "{log}");
}

#[test]
fn a_server_that_does_not_answer_is_given_up() {
    let site = Site::start();
    let silent = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = format!("postgres://app@{}/app?connect_timeout=1", silent.local_addr().unwrap());
    expect(&site, &[&address], &[], 1, "no answer within");
}

#[test]
fn each_host_has_its_own_timeout_and_password() {
    let site = site_with("host all app 127.0.0.1/32 scram-sha-256", &[], &[]);
    let silent = TcpListener::bind("127.0.0.1:0").unwrap();
    let (first, second) = (silent.local_addr().unwrap(), site.postgres.address);
    let address = format!("postgres://app@{first},{second}/postgres?connect_timeout=2");
    let escaped = PASSWORD.replace('\\', "\\\\").replace(':', "\\:");
    write(&site, ".pgpass", &format!("{first}:*:app:wrong\n{second}:*:app:{escaped}\n"));
    expect(&site, &[&address], &[], 0, "caught up");
}

#[test]
fn the_mirror_takes_the_addresses_that_psql_takes() {
    let [certificate, key] = signed("db.test", &authority("ours"));
    let site = site_with(
        "hostnossl all app 127.0.0.1/32 trust\nhostssl all signed 127.0.0.1/32 trust",
        &["ssl=on"],
        &[("server.crt", &certificate), ("server.key", &key)],
    );
    let (server, port) = (site.postgres.address, site.postgres.address.port());
    let url = format!("postgres://app@{server}/postgres");
    for address in [
        format!("host=127.0.0.1 port = {port} user='app' dbname=postgres"),
        format!("{url}?target_session_attrs=primary&gssencmode=disable&client_encoding=UTF8"),
        format!("{url}?application_name=mirror@shop&sslcompression=0"),
        format!("{url}?user=signed&sslmode=allow"),
        format!("{url}?user=signed&ssl=true&sslsni=0&ssl_min_protocol_version=TLSv1.3"),
    ] {
        let psql = site.postgres.psql(&address).args(["-c", "SELECT"]).output().unwrap();
        assert!(psql.status.success(), "{psql:?}");
        expect(&site, &[&address], &[], 0, "caught up");
    }
    expect(&site, &[&format!("{url}?sslmode=require")], &[], 1, "pg_hba.conf");
}

#[test]
fn each_sslmode_checks_what_it_promises() {
    let (ours, theirs) = (authority("ours"), authority("theirs"));
    let [certificate, key] = signed("db.test", &ours);
    let site = site_with(
        "hostssl all app 127.0.0.1/32 scram-sha-256\nhostssl all signed 127.0.0.1/32 cert",
        &["ssl=on", "ssl_ca_file=ca.crt"],
        &[("server.crt", &certificate), ("server.key", &key), ("ca.crt", &ours.pem())],
    );
    let (right, wrong) = (write(&site, "ours", &ours.pem()), write(&site, "theirs", &theirs.pem()));
    let port = site.postgres.address.port();
    let address = |login: &str| format!("postgres://{login}:{port}/postgres?hostaddr=127.0.0.1");
    for (host, mode, roots, code, text) in [
        ("db.test", "disable", "", 1, "no encryption"),
        ("other.test", "", "", 0, "caught up"),
        ("other.test", "require", "", 0, "caught up"),
        ("db.test", "require", &wrong, 1, "UnknownIssuer"),
        ("other.test", "verify-ca", &right, 0, "caught up"),
        ("db.test", "verify-ca", &wrong, 1, "UnknownIssuer"),
        ("db.test", "verify-ca", "", 2, "set sslrootcert"),
        ("db.test", "verify-full", &right, 0, "caught up"),
        ("other.test", "verify-full", &right, 1, "not valid for name"),
        ("db.test", "verify-full", "", 1, "check sslmode, sslrootcert"),
        ("db.test", "", "system", 1, "UnknownIssuer"),
        ("db.test", "verify-full", &format!("{right}.missing"), 2, "can't read sslrootcert"),
        ("db.test", "verify_full", &right, 2, "unknown sslmode"),
    ] {
        let variables = [("PGPASSWORD", PASSWORD), ("PGSSLMODE", mode), ("PGSSLROOTCERT", roots)];
        expect(&site, &[&address(&format!("app@{host}"))], &variables, code, text);
    }
    let bound = address("app@db.test") + "&sslmode=require&channel_binding=require";
    expect(&site, &[&bound], &[("PGPASSWORD", PASSWORD)], 0, "caught up");
    let [certificate, key] = signed("signed", &ours);
    let (certificate, key) =
        (write(&site, "client.crt", &certificate), write(&site, "client.key", &key));
    let address = address("signed@db.test");
    expect(&site, &[&address], &[], 1, "requires a valid client certificate");
    expect(&site, &[&format!("{address}&sslcert={certificate}&sslkey={key}")], &[], 0, "caught up");
}

#[test]
fn a_self_signed_certificate_can_be_its_own_root_until_it_expires() {
    for (year, code, text) in [(4000, 0, "caught up"), (2000, 1, "expired")] {
        let mut parameters = CertificateParams::new(["127.0.0.1".to_owned()]).unwrap();
        parameters.is_ca = IsCa::Ca(BasicConstraints::Unconstrained);
        parameters.not_after = rcgen::date_time_ymd(year, 1, 1);
        let key = KeyPair::generate().unwrap();
        let certificate = parameters.self_signed(&key).unwrap().pem();
        let files = [("server.crt", &*certificate), ("server.key", &key.serialize_pem())];
        let site = site_with("", &["ssl=on"], &files);
        let address = site.postgres.url("postgres") + "?sslmode=verify-full";
        let own = write(&site, "own", &certificate);
        expect(&site, &[&address], &[("PGSSLROOTCERT", &own)], code, text);
        let other = write(&site, "other", &authority("127.0.0.1").pem());
        expect(&site, &[&address], &[("PGSSLROOTCERT", &other)], 1, "invalid peer certificate");
    }
}

#[test]
fn harmless_settings_that_psql_accepts_are_accepted() {
    let site = Site::start();
    let settings = "replication=false&sslcert=missing.crt&connect_timeout=%205";
    let (code, log) = run_once(site.command().arg(site.postgres.url("postgres") + "?" + settings));
    assert!(code == 0 && log.contains("missing.crt does not exist"), "{log}");
}
