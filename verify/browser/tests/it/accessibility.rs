//! Accessibility checks for every page: small screens, dark mode, keyboard, screen readers and slow connections.

use std::collections::BTreeSet;

use serde_json::{Value, json};

use crate::browser::{Browser, TAB, WIDE};
use crate::screenshots::PHONE;

/// The size of a small phone.
const SMALL: (u32, u32) = (320, 640);

/// The highest number of bytes that a page may load initially, with the first answers of the API.
const TRANSFER_MAX: u64 = 110_000;

/// The highest number of presses of the tab key. A page must have fewer controls.
const TABS_MAX: usize = 150;

/// Roles of interactive elements.
const INTERACTIVE: [&str; 14] = [
    "button",
    "link",
    "textbox",
    "searchbox",
    "combobox",
    "checkbox",
    "switch",
    "radio",
    "slider",
    "spinbutton",
    "menuitem",
    "tab",
    "option",
    "DisclosureTriangle",
];

/// The most that a page may move without the visitor's doing, as browsers measure it. Above that, people press the wrong
/// thing.
const SHIFT_MAX: f64 = 0.1;

/// Checks that the parts of the open page have stayed where they were since it was opened.
///
/// # Panics
/// If they moved.
pub(crate) fn check_shift(browser: &Browser) {
    check_shift_below(browser, SHIFT_MAX);
}

/// Checks the same as [`check_shift`], with another limit.
pub(crate) fn check_shift_below(browser: &Browser, limit: f64) {
    let measure = "window.shifted ??= (() => {
            const seen = { sum: 0, moves: [] };
            new PerformanceObserver((list) => {
                for (const { value, sources } of list.getEntries().filter((entry) => !entry.hadRecentInput)) {
                    seen.sum += value;
                    const describe = ({ node, previousRect, currentRect }) =>
                        `${node?.id || node?.className || node?.nodeName} from ${previousRect.y} to ${currentRect.y}`;
                    seen.moves.push([value, ...sources.map(describe)]);
                }
            }).observe({ type: 'layout-shift', buffered: true });
            return seen;
        })();
        return window.shifted;";
    browser.script(measure, vec![]).unwrap();
    // The observer gets the earlier entries after this script.
    let seen = browser.script(measure, vec![]).unwrap();
    let sum = seen["sum"].as_f64().unwrap();
    assert!(sum < limit, "parts of the page have moved by {sum:.3}: {}", seen["moves"]);
}

/// Checks the open page. Leaves it in the light theme and the default size.
///
/// # Panics
/// If the page has problems.
pub(crate) fn check(browser: &Browser, page: &str) {
    let found = problems(browser);
    assert!(found.is_empty(), "problems of {page}:\n{}", found.join("\n"));
}

/// Runs all checks on the open page, and returns the problems.
pub(crate) fn problems(browser: &Browser) -> Vec<String> {
    let mut problems = Vec::new();
    for theme in ["light", "dark"] {
        for size in [SMALL, PHONE, WIDE] {
            browser
                .emulate(&[("prefers-color-scheme", theme), ("prefers-reduced-motion", "reduce")]);
            browser.resize(size);
            for problem in problems_in_page(browser, size.0) {
                problems.push(format!("{theme}, {} wide: {problem}", size.0));
            }
        }
    }
    browser.emulate(&[]);
    problems.extend(check_names(browser));
    problems.extend(check_keyboard(browser));
    problems
}

/// The problems that a script in the page finds.
fn problems_in_page(browser: &Browser, width: u32) -> Vec<String> {
    let found = browser.script(include_str!("accessibility.js"), vec![json!(width)]).unwrap();
    found.as_array().unwrap().iter().map(|one| one.as_str().unwrap().to_owned()).collect()
}

/// Checks that every control and picture has a name for screen readers.
fn check_names(browser: &Browser) -> Vec<String> {
    let tree = browser.command("Accessibility.getFullAXTree", &json!({}));
    let nodes = tree["nodes"].as_array().unwrap().iter().filter(|node| node["ignored"] == false);
    let mut problems = Vec::new();
    let (mut used, mut landmarks) = (0, BTreeSet::new());
    for node in nodes {
        let role = node["role"]["value"].as_str().unwrap_or_default();
        let name = node["name"]["value"].as_str().unwrap_or_default().trim();
        let properties = node["properties"].as_array().map(Vec::as_slice).unwrap_or_default();
        let focusable = properties.iter().any(|property| is(property, "focusable"));
        let is_root = matches!(role, "RootWebArea" | "none" | "generic");
        landmarks.insert(role.to_owned());
        if INTERACTIVE.contains(&role) || (focusable && !is_root) {
            used += 1;
            if name.is_empty() {
                problems.push(format!("a {role} has no name: {}", node["backendDOMNodeId"]));
            }
        } else if matches!(role, "image" | "img" | "table" | "region") && name.is_empty() {
            problems.push(format!("a {role} has no name: {}", node["backendDOMNodeId"]));
        }
    }
    if used == 0 {
        problems.push("the page has no controls".to_owned());
    }
    for landmark in ["main", "banner"] {
        if !landmarks.contains(landmark) {
            problems.push(format!("no landmark {landmark} for screen readers"));
        }
    }
    problems
}

fn is(property: &Value, name: &str) -> bool {
    property["name"] == name && property["value"]["value"] == true
}

/// Checks that the tab key reaches each control in document order, and that the focus is visible.
fn check_keyboard(browser: &Browser) -> Vec<String> {
    let script = include_str!("focus.js");
    let controls = browser.script(script, vec![json!(true)]).unwrap();
    let controls = controls.as_array().unwrap().clone();
    let mut problems = Vec::new();
    let mut reached: Vec<usize> = Vec::new();
    for _ in 0..TABS_MAX {
        browser.press(TAB);
        let at = browser.script(script, vec![]).unwrap();
        // After the last control, the focus moves to the browser or back to the start of the page.
        let Some(position) = at["position"].as_u64() else {
            if at["position"].is_i64() {
                // This control has appeared since the list was created.
                continue;
            }
            break;
        };
        if reached.contains(&(position as usize)) {
            break;
        }
        reached.push(position as usize);
        for (fact, problem) in [
            ("outlined", "has no visible focus"),
            ("inside", "is outside the window while it has the focus"),
        ] {
            if at[fact] != true {
                problems.push(format!("{} {problem}", at["description"]));
            }
        }
    }
    for (position, control) in controls.iter().enumerate() {
        if !reached.contains(&position) {
            problems.push(format!("the tab key does not reach {control}"));
        }
    }
    if !reached.is_sorted() {
        problems.push(format!("the tab order is {reached:?}"));
    }
    problems
}

/// Opens the page without a cache, and returns the number of transferred bytes.
///
/// # Panics
/// If the page exceeds [`TRANSFER_MAX`], or loads anything from another origin.
pub(crate) fn check_size(browser: &Browser, url: &str) -> u64 {
    browser.command("Network.clearBrowserCache", &json!({}));
    browser.open(url);
    let loaded = browser
        .script(
            "return performance.getEntriesByType('navigation').concat(performance.getEntriesByType('resource'))
               .map(({ name, transferSize, encodedBodySize }) => [name, Math.max(transferSize, encodedBodySize)]);",
            vec![],
        )
        .unwrap();
    let origin: String = url.splitn(4, '/').take(3).collect::<Vec<_>>().join("/");
    let mut bytes = 0;
    for entry in loaded.as_array().unwrap() {
        let name = entry[0].as_str().unwrap();
        assert!(name.starts_with(&format!("{origin}/")), "{url} loads {name} from another origin");
        bytes += entry[1].as_f64().unwrap() as u64;
    }
    assert!(bytes > 1_000, "{url}: no transfer was recorded: {loaded}");
    assert!(bytes < TRANSFER_MAX, "{url} loads {bytes} bytes: {loaded}");
    bytes
}

/// Starts to record announcements to screen readers.
pub(crate) fn record_announcements(browser: &Browser) {
    let script = "
      const LIVE = '[role=status], [role=alert], [role=log], [aria-live]:not([aria-live=off])';
      window.likewiseTestAnnouncements = [];
      const note = (records) => {
        for (const { target } of records) {
          const at = target.nodeType === Node.TEXT_NODE ? target.parentElement : target;
          const live = at?.closest(LIVE);
          const text = live?.textContent.trim();
          const last = window.likewiseTestAnnouncements.at(-1);
          if (text && last !== text) window.likewiseTestAnnouncements.push(text);
        }
      };
      const observe = (root) => {
        new MutationObserver(note).observe(root, { subtree: true, childList: true, characterData: true });
        for (const element of root.querySelectorAll('*')) if (element.shadowRoot) observe(element.shadowRoot);
      };
      observe(document);";
    browser.script(script, vec![]).unwrap();
}

/// The announcements since [`record_announcements`].
pub(crate) fn announcements(browser: &Browser) -> Vec<String> {
    let texts = browser.script("return window.likewiseTestAnnouncements", vec![]).unwrap();
    texts.as_array().unwrap().iter().map(|one| one.as_str().unwrap().to_owned()).collect()
}
