//! Tests of the web pages in headless Chromium.
//!
//! Screenshots are saved in `target/screenshots`. Without Chromium the tests are skipped, or fail if `CI` is set.

#![expect(clippy::unwrap_used, reason = "a failed unwrap fails the test")]
#![expect(clippy::print_stderr, reason = "a failed test prints the console of the browser")]

mod driver;
mod console;
mod browser;
mod page;
mod screenshots;
mod site;
mod accessibility;
mod dashboard;
mod server;
mod setup;
mod outage;
mod post;
mod user;
mod moderation;
mod mistyped;
mod kinds;
mod owner;
mod overview;
mod ranking;
mod links;
mod spike;
mod snippet;
mod init;
mod sample;
mod playground;
mod lab;
mod relay;
mod button;
mod reference;
