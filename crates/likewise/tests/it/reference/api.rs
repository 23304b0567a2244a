//! The reference of the HTTP API: a Markdown page from the OpenAPI description, and a web page from that Markdown.
//!
//! ```text
//! description ──> markdown ──> docs/reference/api.md ──> html ──> crates/server/ui/reference.html
//!                    ^
//! examples ──> transcript, on a real node
//! ```

use std::collections::BTreeSet;

use super::{check_file, check_page};

mod description;
mod examples;
mod stage;
mod exchange;
mod stable;
mod transcript;
mod schemas;
mod markdown;
mod html;
mod faults;

use description::Description;
use examples::EXAMPLES;

#[test]
fn the_reference_of_the_api_is_up_to_date() {
    let description = Description::load();
    let described = BTreeSet::from_iter(description.operations().map(|operation| operation.id));
    let shown = BTreeSet::from_iter(EXAMPLES.iter().map(|example| example.operation));
    let unmatched = Vec::from_iter(described.symmetric_difference(&shown));
    assert!(
        unmatched.is_empty() && shown.len() == EXAMPLES.len(),
        "each route needs exactly one entry in tests/it/reference/api/examples.rs: {unmatched:?}"
    );
    let routes = Vec::from_iter(EXAMPLES.iter().map(|example| {
        let operation = description.operation(example.operation);
        (operation, transcript::record(example, operation))
    }));
    let page = markdown::page(&description, &routes);
    check_page("api", &page);
    check_file("crates/server/ui/reference.html", &html::page(&page));
}
