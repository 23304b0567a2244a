//! Screenshots of pages, for the documentation and for failed tests.

use std::fs;
use std::path::{Path, PathBuf};

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use serde_json::{Value, json};

use crate::browser::{Browser, WIDE};

/// The size of a common phone.
pub(crate) const PHONE: (u32, u32) = (375, 812);

/// The maximum height of a screenshot in pixels.
const HEIGHT_MAX: u32 = 4_000;

/// The folder for screenshots.
fn folder() -> PathBuf {
    let target = Path::new(env!("CARGO_TARGET_TMPDIR"))
        .parent()
        .expect("the folder is in the target folder");
    let folder = target.join("screenshots");
    fs::create_dir_all(&folder).unwrap();
    folder
}

/// Takes screenshots of the open page, in both themes and in two sizes. Leaves it in the light theme and the default
/// size.
pub(crate) fn take(browser: &Browser, name: &str) {
    take_top(browser, name, HEIGHT_MAX);
}

/// Saves the viewport as a picture of an animation. To capture more, Chromium would resize the page for a moment, and
/// sometimes count that as a layout shift.
pub(crate) fn frame(browser: &Browser, name: &str, number: usize) {
    fs::write(folder().join(format!("{name}-{number:03}.png")), png(browser, &json!({}))).unwrap();
}

/// Saves a window of this size with twice the pixels, so that the picture is sharp on dense screens.
pub(crate) fn take_window(browser: &Browser, name: &str, (width, height): (u32, u32)) {
    browser.emulate(&[("prefers-reduced-motion", "reduce")]);
    browser.command("Emulation.setScrollbarsHidden", &json!({ "hidden": true }));
    let size = json!({ "width": width, "height": height, "deviceScaleFactor": 2, "mobile": false });
    browser.command("Emulation.setDeviceMetricsOverride", &size);
    fs::write(folder().join(format!("{name}.png")), png(browser, &json!({}))).unwrap();
    browser.command("Emulation.setScrollbarsHidden", &json!({ "hidden": false }));
    browser.emulate(&[]);
    browser.resize(WIDE);
}

/// Takes screenshots of the open page. The wide ones show only the top, up to this height.
pub(crate) fn take_top(browser: &Browser, name: &str, height: u32) {
    for theme in ["light", "dark"] {
        for (form, size, height) in [("wide", WIDE, height), ("phone", PHONE, HEIGHT_MAX)] {
            browser
                .emulate(&[("prefers-color-scheme", theme), ("prefers-reduced-motion", "reduce")]);
            browser.resize(size);
            fs::write(
                folder().join(format!("{name}-{theme}-{form}.png")),
                capture(browser, height),
            )
            .unwrap();
        }
    }
    browser.emulate(&[]);
    browser.resize(WIDE);
}

/// A PNG image of the top of the page, up to this height.
fn capture(browser: &Browser, height: u32) -> Vec<u8> {
    let metrics = browser.command("Page.getLayoutMetrics", &json!({}));
    let size = &metrics["cssContentSize"];
    let side = |name: &str| size[name].as_f64().unwrap_or(0.0) as u32;
    let clip = json!({
        "x": 0, "y": 0, "scale": 1,
        "width": side("width").max(1),
        "height": side("height").clamp(1, height),
    });
    png(browser, &json!({ "captureBeyondViewport": true, "clip": clip }))
}

fn png(browser: &Browser, options: &Value) -> Vec<u8> {
    let shot = browser.command("Page.captureScreenshot", options);
    BASE64_STANDARD.decode(shot["data"].as_str().unwrap()).unwrap()
}

/// Saves a screenshot and the HTML of the page after a failed test, and prints their paths and the console.
pub(crate) fn save_failure(browser: &Browser, test: &str) {
    let file = folder().join(format!("failed-{test}"));
    let (png, html) = (file.with_extension("png"), file.with_extension("html"));
    // The browser itself may have failed.
    let shot =
        std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| capture(browser, HEIGHT_MAX)));
    if let Ok(shot) = shot {
        fs::write(&png, shot).unwrap();
    }
    if let Ok(source) = browser.source() {
        fs::write(&html, source).unwrap();
    }
    let console =
        std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| browser.console.unexpected()));
    eprintln!("-- page after the failure: {} and {} --", png.display(), html.display());
    for line in console.unwrap_or_default() {
        eprintln!("{line}");
    }
}
