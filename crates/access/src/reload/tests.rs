//! Reloading changed files, one check at a time.

use std::os::unix::fs::symlink;

use super::*;

/// A reloader for a file that contains a number.
fn number(file: &Path) -> (Reloader, Reloaded<u32>) {
    let mut reloader = Reloader::new().unwrap();
    let path = file.to_owned();
    let load = move || {
        let text = String::from_utf8(bytes(&path).map_err(|error| error.to_string())?);
        let text = text.map_err(|error| error.to_string())?;
        text.trim().parse::<u32>().map_err(|error| format!("{text:?}: {error}"))
    };
    let number = reloader.add("the number", vec![file.to_owned()], load).unwrap();
    (reloader, number)
}

impl Reloader {
    fn check(&mut self, is_forced: bool) {
        check(&mut self.watched, is_forced, &self.stale);
    }
}

#[tokio::test]
async fn a_changed_file_is_loaded_once_it_stops_changing() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("number");
    std::fs::write(&file, "1").unwrap();
    let (mut reloader, number) = number(&file);
    assert_eq!(*number.now(), 1);
    // Each version is longer than the last, in case the file system's timestamps are coarse.
    std::fs::write(&file, "22").unwrap();
    reloader.check(false);
    assert_eq!(*number.now(), 1, "the file may be half-written");
    std::fs::write(&file, "333").unwrap();
    reloader.check(false);
    assert_eq!(*number.now(), 1, "the file is still changing");
    reloader.check(false);
    assert_eq!(*number.now(), 333);
}

#[tokio::test]
async fn a_byte_order_mark_is_skipped() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("number");
    std::fs::write(&file, "\u{feff}7\r\n").unwrap();
    assert_eq!(*number(&file).1.now(), 7);
}

#[tokio::test]
async fn a_requested_reload_happens_at_once() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("number");
    std::fs::write(&file, "1").unwrap();
    let (mut reloader, number) = number(&file);
    std::fs::write(&file, "22").unwrap();
    reloader.check(true);
    assert_eq!(*number.now(), 22);
}

#[tokio::test]
async fn an_invalid_file_is_tried_once_per_change_and_changes_nothing() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("number");
    std::fs::write(&file, "1").unwrap();
    let (mut reloader, number) = number(&file);
    let held = number.now();
    for bad in ["none", "", "999999999999"] {
        std::fs::write(&file, bad).unwrap();
        reloader.check(false);
        reloader.check(false);
        assert_eq!((*number.now(), reloader.stale().get()), (1, 1), "{bad:?}");
        let loaded = &reloader.watched[0].loaded;
        assert_eq!(*loaded, marks(std::slice::from_ref(&file)), "{bad:?}");
    }
    std::fs::remove_file(&file).unwrap();
    reloader.check(true);
    assert_eq!(*number.now(), 1);
    std::fs::write(&file, "22").unwrap();
    reloader.check(false);
    reloader.check(false);
    assert_eq!((*number.now(), *held), (22, 1));
    assert_eq!(reloader.stale().get(), 0);
}

/// A reloader for a text that is suspended while its file is missing. `meanwhile` runs after each read of a reload.
fn text(file: &Path, meanwhile: impl Fn() + Send + 'static) -> (Reloader, Reloaded<Vec<u8>>) {
    let mut reloader = Reloader::new().unwrap();
    let path = file.to_owned();
    let load = move |previous: Option<&Vec<u8>>| {
        let loaded = bytes(&path).map_or_else(Loaded::Nothing, Loaded::Whole);
        if previous.is_some() {
            meanwhile();
        }
        loaded
    };
    let text = reloader.add_with("the text", vec![file.to_owned()], load).unwrap();
    (reloader, text)
}

#[tokio::test]
async fn what_a_load_finds_in_the_middle_of_a_replacement_takes_no_effect() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("text");
    let begin_replacement: [fn(&Path) -> io::Result<()>; 2] =
        [|file| std::fs::remove_file(file), |file| std::fs::write(file, "")];
    for begin in begin_replacement {
        std::fs::write(&file, "old").unwrap();
        let path = file.clone();
        let (mut reloader, text) = text(&file, move || std::fs::write(&path, "newer").unwrap());
        begin(&file).unwrap();
        reloader.check(false);
        reloader.check(false);
        assert_eq!(std::fs::read(&file).unwrap(), b"newer", "the second check loads the file");
        assert_eq!(*text.in_force().unwrap(), b"old");
        assert_eq!(reloader.stale().get(), 0);
    }
}

#[tokio::test]
async fn a_missing_file_suspends_its_value_until_it_is_back() {
    let folder = tempfile::tempdir().unwrap();
    let (file, aside) = (folder.path().join("text"), folder.path().join("aside"));
    std::fs::write(&file, "old").unwrap();
    let (mut reloader, text) = text(&file, || {});
    std::fs::rename(&file, &aside).unwrap();
    reloader.check(false);
    assert!(text.in_force().is_some(), "an editor may be replacing the file");
    reloader.check(false);
    assert_eq!((text.in_force(), reloader.stale().get()), (None, 1));
    std::fs::rename(&aside, &file).unwrap();
    reloader.check(false);
    reloader.check(false);
    assert_eq!((text.in_force(), reloader.stale().get()), (Some(Arc::new(b"old".into())), 0));
}

#[tokio::test]
async fn a_link_with_a_new_target_is_a_change() {
    let folder = tempfile::tempdir().unwrap();
    let at = |name: &str| folder.path().join(name);
    for (version, text) in [("v1", "1"), ("v2", "2")] {
        std::fs::create_dir(at(version)).unwrap();
        std::fs::write(at(version).join("number"), text).unwrap();
    }
    // As Kubernetes lays out a secret: number -> ..data/number, ..data -> v1.
    symlink("v1", at("..data")).unwrap();
    symlink("..data/number", at("number")).unwrap();
    let (mut reloader, number) = number(&at("number"));
    symlink("v2", at("..new")).unwrap();
    std::fs::rename(at("..new"), at("..data")).unwrap();
    reloader.check(false);
    reloader.check(false);
    assert_eq!(*number.now(), 2);
}

#[tokio::test]
async fn a_file_that_cannot_be_loaded_at_the_start_is_an_error() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("number");
    let mut reloader = Reloader::new().unwrap();
    let load = || bytes(&file.clone());
    assert!(load().is_err());
    let path = file.clone();
    let missing = reloader.add("it", vec![file.clone()], move || bytes(&path));
    assert_eq!(missing.err().unwrap().kind(), io::ErrorKind::NotFound);
    assert!(reloader.watched.is_empty());
    std::fs::write(&file, vec![0; FILE_BYTES_MAX as usize]).unwrap();
    assert_eq!(bytes(&file).unwrap().len() as u64, FILE_BYTES_MAX);
    std::fs::write(&file, vec![0; FILE_BYTES_MAX as usize + 1]).unwrap();
    assert!(bytes(&file).unwrap_err().to_string().contains("limit of 1048576 bytes"));
}

#[tokio::test]
async fn sighup_reloads_and_does_not_end_the_process() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("number");
    std::fs::write(&file, "1").unwrap();
    let (mut reloader, number) = number(&file);
    std::fs::write(&file, "22").unwrap();
    // The periodic check now sees no change, so only the signal can cause a reload.
    reloader.watched[0].loaded = marks(std::slice::from_ref(&file));
    let without = Reloader::new().unwrap();
    let tasks = [tokio::spawn(reloader.run()), tokio::spawn(without.run())];
    rustix::process::kill_process(rustix::process::getpid(), rustix::process::Signal::HUP).unwrap();
    let loaded = async {
        while *number.now() != 22 {
            tokio::time::sleep(Duration::from_millis(5)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(60), loaded).await.unwrap();
    assert!(tasks.iter().all(|task| !task.is_finished()));
}
