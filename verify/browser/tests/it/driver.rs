//! Finds Chromium, its driver and Caddy, and starts the driver.

use std::env;
use std::io::{BufRead, BufReader, Write};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::mpsc;

use likewise_harness::wait::TIMEOUT;
use tempfile::TempDir;

/// The names of the browser in several distributions.
const BROWSERS: [&str; 3] = ["chromium", "chromium-browser", "google-chrome"];

/// The driver prints this before its port.
const PORT_PREFIX: &str = "started successfully on port ";

/// The paths of the driver and the browser.
pub(crate) struct Programs {
    driver: PathBuf,
    pub(crate) browser: PathBuf,
}

impl Programs {
    /// Finds both programs. If one is missing, prints that the test is skipped, or panics if `CI` is set.
    pub(crate) fn find(test: &str) -> Option<Self> {
        let driver = program("CHROMEDRIVER", &["chromedriver"]);
        let browser = program("CHROMIUM", &BROWSERS);
        let missing = match (driver, browser) {
            (Some(driver), Some(browser)) => return Some(Self { driver, browser }),
            (None, _) => "chromedriver",
            (_, None) => "chromium",
        };
        let remedy = format!(
            "no {missing} on PATH (apt-get install chromium chromium-driver, or {}=...)",
            missing.to_uppercase()
        );
        skip(test, &remedy);
        None
    }
}

/// Finds Caddy. If it is missing, prints that the test is skipped, or panics if `CI` is set.
pub(crate) fn find_caddy(test: &str) -> Option<PathBuf> {
    let caddy = program("CADDY", &["caddy"]);
    if caddy.is_none() {
        skip(test, "no caddy on PATH (apt-get install caddy, or CADDY=...)");
    }
    caddy
}

fn skip(test: &str, remedy: &str) {
    assert!(env::var_os("CI").is_none(), "browser tests must not be skipped in CI: {remedy}");
    std::io::stderr().write_all(format!("{test} skipped: {remedy}\n").as_bytes()).unwrap();
}

/// The program named by a variable, or else the first of `names` in `PATH`.
fn program(variable: &str, names: &[&str]) -> Option<PathBuf> {
    if let Some(file) = env::var_os(variable).filter(|file| !file.is_empty()) {
        let file = PathBuf::from(file);
        assert!(file.is_file(), "{variable}={} is not a file", file.display());
        return Some(file);
    }
    let path = env::var_os("PATH")?;
    let folders: Vec<PathBuf> = env::split_paths(&path).collect();
    let paths = names.iter().flat_map(|name| folders.iter().map(move |folder| folder.join(name)));
    paths.into_iter().find(|path| path.is_file())
}

/// How often a driver is started until it has a port.
const STARTS_MAX: usize = 5;

/// The process of the driver. Dropping it kills the process.
pub(crate) struct Driver {
    child: Child,
    pub(crate) url: String,
    /// The home and temporary folder of the driver and the browser.
    _folder: TempDir,
}

impl Driver {
    /// Starts the driver on a free port. It ends at once if another program takes the port of its second address
    /// first, which happens when several drivers start together.
    pub(crate) fn start(programs: &Programs) -> Self {
        let started = (0..STARTS_MAX).find_map(|_| Self::try_start(programs));
        started.expect("chromedriver prints its port")
    }

    fn try_start(programs: &Programs) -> Option<Self> {
        let folder = tempfile::Builder::new().prefix("likewise-browser-").tempdir().unwrap();
        let mut command = Command::new(&programs.driver);
        command.arg("--port=0").stdin(Stdio::null()).stderr(Stdio::null()).stdout(Stdio::piped());
        in_folder(&mut command, folder.path());
        let mut child = command.spawn().unwrap();
        let stdout = BufReader::new(child.stdout.take().unwrap());
        let (sender, port) = mpsc::channel();
        // Reads all output, so that the driver never blocks on a full pipe.
        std::thread::spawn(move || {
            for line in stdout.lines().map_while(Result::ok) {
                if let Some((_, rest)) = line.split_once(PORT_PREFIX) {
                    let _ = sender.send(rest.trim_end_matches('.').to_owned());
                }
            }
        });
        let mut driver = Self { child, url: String::new(), _folder: folder };
        let port = port.recv_timeout(TIMEOUT).ok()?;
        driver.url = format!("http://127.0.0.1:{port}");
        Some(driver)
    }
}

/// Makes a program store its files in this folder.
fn in_folder(command: &mut Command, folder: &Path) {
    for variable in ["HOME", "TMPDIR", "XDG_CONFIG_HOME", "XDG_CACHE_HOME", "XDG_RUNTIME_DIR"] {
        command.env(variable, folder);
    }
}

impl Drop for Driver {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}
