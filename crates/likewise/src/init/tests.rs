//! The setup for a service, in a temporary folder. `tests/it/init.rs` runs the command itself, with `--dir`.

use std::fs::{self, Permissions};
use std::io::{BufRead, BufReader, Write};
use std::os::unix::fs::{MetadataExt, PermissionsExt, symlink};
use std::path::Path;

use rustix::process::{getegid, geteuid};

use super::origin::Origin;
use super::plan::Form;
use super::service::Service;
use super::*;

/// Only root can give files away. Other users stand in for the service themselves.
fn service_ids() -> (u32, u32) {
    if geteuid().is_root() { (61_001, 61_002) } else { (geteuid().as_raw(), getegid().as_raw()) }
}

fn plan(root: &Path, backup: &str) -> Plan {
    let (user, group) = service_ids();
    let backups = root.join("backups");
    fs::create_dir_all(&backups).unwrap();
    fs::set_permissions(&backups, Permissions::from_mode(0o755)).unwrap();
    Plan {
        form: Form::Logins { dashboard: None },
        site: Origin::of_site("https://shop.example").unwrap(),
        backup: backup.replace("ROOT", root.to_str().unwrap()),
        port: 0,
        folder: root.join("etc").to_str().unwrap().to_owned(),
        service: Some(Service { user, group, backups, variables_file: root.join("s3.env") }),
    }
}

#[test]
fn the_service_owns_its_secrets_and_its_target_but_not_the_admin_token() {
    let root = tempfile::tempdir().unwrap();
    let plan = plan(root.path(), "ROOT/backups/likes");
    files::create_folder(&plan).unwrap();
    fs::write(plan.file("jwks.json"), crate::keygen::generate(true).unwrap()).unwrap();
    fs::set_permissions(plan.file("jwks.json"), Permissions::from_mode(0o640)).unwrap();
    let Needed::Text(settings) = settings_file::needed(&plan).unwrap() else { panic!("no text") };
    assert!(settings.contains("\ndata = \"/var/lib/likewise\"\n"), "{settings}");
    set_up(&plan, &settings).unwrap();
    let (service, _) = service_ids();
    let operator = geteuid().as_raw();
    for (name, owner, mode) in [
        ("etc", operator, 0o755),
        ("etc/likewise.toml", operator, 0o644),
        ("etc/Caddyfile", operator, 0o644),
        ("etc/admin.token", operator, 0o600),
        ("etc/tokens", service, 0o600),
        ("etc/jwks.json", service, 0o640),
        ("backups/likes", service, 0o700),
    ] {
        let metadata = root.path().join(name).metadata().unwrap();
        assert_eq!((metadata.uid(), metadata.mode() & 0o777), (owner, mode), "{name}");
    }
    let steps = steps::text(&plan);
    assert!(
        steps.contains(" systemctl enable likewise && systemctl restart likewise\n"),
        "{steps}"
    );
}

#[test]
fn a_folder_that_the_service_cannot_use_is_refused() {
    let root = tempfile::tempdir().unwrap();
    let closed = root.path().join("backups/closed");
    fs::create_dir_all(&closed).unwrap();
    fs::set_permissions(&closed, Permissions::from_mode(0o600)).unwrap();
    symlink(root.path(), root.path().join("backups/link")).unwrap();
    for (backup, cause) in [
        ("ROOT/backups-2", "can't write to"),
        ("ROOT/backups/../other", "can't write to"),
        ("ROOT/backups/link", "symbolic link"),
        ("ROOT/backups/link/likes", "symbolic link"),
        ("ROOT/backups/closed/likes", "may not enter"),
    ] {
        let error = set_up(&plan(root.path(), backup), "").unwrap_err().to_string();
        assert!(error.contains(cause), "{backup}: {error}");
        assert!(!root.path().join("etc").exists());
    }
    set_up(&plan(root.path(), "ROOT/backups"), "").unwrap();
}

#[test]
fn the_key_for_s3_comes_from_the_file_of_the_service() {
    let root = tempfile::tempdir().unwrap();
    let plan = plan(root.path(), "s3://backups/likes");
    let store = TcpListener::bind("127.0.0.1:0").unwrap();
    let variables = format!(
        "AWS_ENDPOINT_URL=http://{}\nAWS_ACCESS_KEY_ID=\"of-the-file\"\nAWS_SECRET_ACCESS_KEY=dummy\n",
        store.local_addr().unwrap()
    );
    let file = root.path().join("s3.env");
    for (line, remedy) in [
        ("export AWS_SESSION_TOKEN=hunter2", "`export`"),
        ("AWS_SESSION_TOKEN=hunter2$one", "single quotes"),
        ("AWS_SESSION_TOKEN=hunter2 # of the backups", "comment"),
    ] {
        fs::write(&file, format!("{variables}{line}\n")).unwrap();
        for error in [set_up(&plan, "").unwrap_err(), repeat(&plan).unwrap_err()] {
            let error = error.to_string();
            assert!(error.starts_with(&format!("line 4 of {} ", file.display())), "{error}");
            assert!(error.contains(remedy) && !error.contains("hunter2"), "{error}");
        }
    }

    fs::write(&file, variables).unwrap();
    let request = std::thread::spawn(move || {
        let (mut connection, _) = store.accept().unwrap();
        let lines = BufReader::new(&connection).lines().map(Result::unwrap);
        let head: String = lines.take_while(|line| !line.is_empty()).collect();
        connection.write_all(b"HTTP/1.1 403 Forbidden\r\ncontent-length: 0\r\n\r\n").unwrap();
        head
    });
    let error = set_up(&plan, "").unwrap_err().to_string();
    assert!(error.contains("403") && error.ends_with(file.to_str().unwrap()), "{error}");
    assert!(request.join().unwrap().contains("Credential=of-the-file/"));
}
