//! The browser of a test.

use std::future::Future;
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::process::Command;
use std::time::Duration;

use fantoccini::actions::{InputSource, KeyAction, KeyActions};
use fantoccini::elements::Element;
use fantoccini::{Client, ClientBuilder, Locator};
use likewise_harness::client::agent;
use likewise_harness::wait::{TIMEOUT, check, wait_until};
use serde_json::{Value, json};
use tokio::runtime::{Builder, Runtime};

use crate::console::Console;
use crate::driver::{Driver, Programs};
use crate::screenshots;

/// A host name of this machine. Browsers treat pages from it as insecure, unlike those from 127.0.0.1.
pub(crate) const INSECURE_HOST: &str = "likes.test";

/// The arguments of the browser: headless, and without background connections.
const FLAGS: [&str; 9] = [
    "--headless",
    "--no-sandbox",
    "--disable-dev-shm-usage",
    "--disable-gpu",
    "--disable-background-networking",
    "--disable-breakpad",
    "--no-first-run",
    "--force-color-profile=srgb",
    "--host-resolver-rules=MAP likes.test 127.0.0.1",
];

/// The timeout of a command.
const COMMAND_TIMEOUT: Duration = Duration::from_secs(30);

/// The default size of the window, as on a laptop.
pub(crate) const WIDE: (u32, u32) = (1280, 800);

/// Keys in the notation of WebDriver.
pub(crate) const ENTER: &str = "\u{E007}";
pub(crate) const TAB: &str = "\u{E004}";

/// Runs a test in its own browser, after `set_up` has started the nodes. Skips the test if no browser is installed.
///
/// # Panics
/// If the test panics, or if the console has an unexpected error. A screenshot of the page is saved first.
pub(crate) fn browse<S>(
    test: &str,
    set_up: impl FnOnce() -> S,
    script: impl FnOnce(&Browser, &mut S),
) {
    let Some(programs) = Programs::find(test) else { return };
    // The nodes must run until the last check of the console, because pages log errors when a node stops.
    let mut site = set_up();
    let browser = Browser::start(&programs);
    let outcome = catch_unwind(AssertUnwindSafe(|| {
        script(&browser, &mut site);
        browser.console.assert_no_errors();
    }));
    if let Err(panic) = outcome {
        screenshots::save_failure(&browser, test);
        resume_unwind(panic);
    }
}

/// A browser with one window. Dropping it stops it.
pub(crate) struct Browser {
    client: Client,
    runtime: Runtime,
    /// The URL for commands that are specific to Chromium.
    session: String,
    /// The process id of the browser, which keeps running if the driver is killed.
    process: Option<u64>,
    pub(crate) console: Console,
    /// The driver, which must be dropped last.
    _driver: Driver,
}

impl Browser {
    fn start(programs: &Programs) -> Self {
        let driver = Driver::start(programs);
        let runtime = Builder::new_current_thread().enable_all().build().unwrap();
        let wanted = json!({
            "goog:loggingPrefs": { "browser": "ALL" },
            "goog:chromeOptions": { "binary": programs.browser, "args": FLAGS },
        });
        let Value::Object(wanted) = wanted else { unreachable!("the literal is an object") };
        let client = runtime.block_on(async {
            let mut client =
                ClientBuilder::new(hyper_util::client::legacy::connect::HttpConnector::new());
            client.capabilities(wanted).connect(&driver.url).await
        });
        let client = client.expect("Chromium starts");
        let id = runtime.block_on(client.session_id()).unwrap().expect("the session is open");
        let session = format!("{}/session/{id}", driver.url);
        let process = client.capabilities().and_then(|has| has.get("goog:processID")?.as_u64());
        let console = Console::new(format!("{session}/se/log"));
        let browser = Self { client, runtime, session, process, console, _driver: driver };
        browser.resize(WIDE);
        browser.emulate(&[]);
        browser
    }

    /// Waits for a response of the driver.
    fn wait<T, E: std::fmt::Display>(
        &self,
        what: &str,
        answer: impl Future<Output = Result<T, E>>,
    ) -> Result<T, String> {
        let answer = async { tokio::time::timeout(COMMAND_TIMEOUT, answer).await };
        match self.runtime.block_on(answer) {
            Ok(answer) => answer.map_err(|error| format!("{what}: {error}")),
            Err(_) => Err(format!("{what}: no response within {COMMAND_TIMEOUT:?}")),
        }
    }

    /// Sends a command of the Chrome DevTools Protocol.
    pub(crate) fn command(&self, name: &str, parameters: &Value) -> Value {
        let body = json!({ "cmd": name, "params": parameters });
        command(&format!("{}/goog/cdp/execute", self.session), &body)
    }

    /// Opens a page and waits until it has loaded.
    pub(crate) fn open(&self, url: &str) {
        self.wait(url, self.client.goto(url)).unwrap();
    }

    /// Opens a page in one more window. Later commands go to this window.
    pub(crate) fn open_window(&self, url: &str) {
        let window = self.wait("new window", self.client.new_window(false)).unwrap();
        self.wait("new window", self.client.switch_to_window(window.handle)).unwrap();
        self.open(url);
    }

    /// Runs the body of a function in the page, with `arguments`.
    pub(crate) fn script(&self, body: &str, arguments: Vec<Value>) -> Result<Value, String> {
        self.wait("script", self.client.execute(body, arguments))
    }

    /// The element that the selector matches now.
    pub(crate) fn find(&self, selector: &str) -> Result<Element, String> {
        self.wait(selector, self.client.find(Locator::Css(selector)))
    }

    /// Clicks an element as soon as it is enabled.
    pub(crate) fn click(&self, selector: &str) {
        wait_until(&format!("{selector} can be clicked"), TIMEOUT, || {
            let element = self.find(selector)?;
            let enabled = self.wait(selector, element.is_enabled())?;
            check(enabled, || "the element is disabled".to_owned())?;
            self.wait(selector, element.click())
        });
    }

    /// Clicks an element in the shadow root of another one.
    pub(crate) fn click_within(&self, host: &str, selector: &str) {
        let host = self.find(host).unwrap();
        let shadow = self.wait(selector, host.shadow_root()).unwrap();
        let element = self.wait(selector, shadow.find(Locator::Css(selector))).unwrap();
        self.wait(selector, element.click()).unwrap();
    }

    /// Replaces the text of a field as soon as the field is shown.
    pub(crate) fn fill(&self, selector: &str, text: &str) {
        let element = wait_until(&format!("{selector} can be filled"), TIMEOUT, || {
            let element = self.find(selector)?;
            self.wait(selector, element.clear()).map(|()| element)
        });
        self.wait(selector, element.send_keys(text)).unwrap();
    }

    /// Presses keys one after the other, for the element with the focus.
    pub(crate) fn press(&self, keys: &str) {
        let mut actions = KeyActions::new("keyboard".to_owned());
        for value in keys.chars() {
            actions = actions.then(KeyAction::Down { value }).then(KeyAction::Up { value });
        }
        self.wait("key presses", self.client.perform_actions(actions)).unwrap();
    }

    /// The current HTML of the page.
    pub(crate) fn source(&self) -> Result<String, String> {
        self.wait("page source", self.client.source())
    }

    /// Sets the size of the window in CSS pixels. A narrow window behaves like a phone.
    pub(crate) fn resize(&self, (width, height): (u32, u32)) {
        let phone = width < 600;
        let size =
            json!({ "width": width, "height": height, "deviceScaleFactor": 1, "mobile": phone });
        self.command("Emulation.setDeviceMetricsOverride", &size);
    }

    /// Sets media features such as `("prefers-color-scheme", "dark")`; the default is light.
    pub(crate) fn emulate(&self, preferences: &[(&str, &str)]) {
        let light = ("prefers-color-scheme", "light");
        let all = [light].into_iter().chain(preferences.iter().copied());
        let features: Vec<Value> =
            all.map(|(name, value)| json!({ "name": name, "value": value })).collect();
        self.command("Emulation.setEmulatedMedia", &json!({ "features": features }));
    }
}

/// Sends a POST to the driver, and returns the value of the response.
pub(crate) fn command(url: &str, body: &Value) -> Value {
    let request = agent(COMMAND_TIMEOUT).post(url).content_type("application/json");
    let mut response = request.send(body.to_string()).unwrap();
    let text = response.body_mut().with_config().limit(u64::MAX).read_to_string().unwrap();
    let answer: Value = serde_json::from_str(&text).unwrap();
    assert!(response.status().is_success(), "{url}: {body}: {text}");
    answer["value"].clone()
}

impl Drop for Browser {
    fn drop(&mut self) {
        // Closing the session stops the browser. If that fails, the process is killed.
        let closed = self.wait("close the session", self.client.clone().close());
        if let (Err(_), Some(process)) = (closed, self.process) {
            let _ = Command::new("kill").args(["-9", &process.to_string()]).status();
        }
    }
}
