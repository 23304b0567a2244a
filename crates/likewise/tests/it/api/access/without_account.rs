//! Every method of every route again, for callers without a token and with an anonymous one, at each level of `--public`.

use likewise::config::settings::Settings;

use super::{REQUIRED, callers, request_about, with_settings};
use crate::api::client::Served;

/// What anyone can read with `--public counts`.
const COUNTS: &[&str] = &[
    "GET /v1/posts/{post}",
    "GET /v1/posts/{post}/reactions",
    "GET /v1/posts/{post}/history",
    "POST /v1/query",
    "GET /likes",
];

/// What `--public likers` adds.
const LIKERS: &[&str] = &[
    "GET /v1/posts/{post}/likes/{user}",
    "GET /v1/posts/{post}/likes",
    "GET /v1/posts/{post}/events",
];

/// What an anonymous visitor can do only as their own user.
const OWN: &[&str] = &[
    "PUT /v1/posts/{post}/likes/{user}",
    "DELETE /v1/posts/{post}/likes/{user}",
    "GET /v1/posts/{post}/likes/{user}",
    "GET /v1/users/{user}",
    "GET /v1/users/{user}/likes",
    "DELETE /v1/users/{user}/likes",
    "POST /v1/likes",
    "POST /like",
];

fn start(folder: &std::path::Path, public: Option<&str>) -> Served {
    let public = public.map(str::to_owned);
    with_settings(folder, Settings { public, anonymous: Some(true), ..Settings::default() })
}

#[test]
fn callers_without_an_account_can_do_exactly_what_is_public_and_their_own() {
    for public in [None, Some("counts"), Some("likers")] {
        let folder = tempfile::tempdir().unwrap();
        let served = start(folder.path(), public);
        let visitor = served.client().post("/v1/visitors", "").json();
        let own = visitor["user"].as_str().unwrap();
        let bearer = format!("Bearer {}", visitor["token"].as_str().unwrap());
        let forged = bearer.replace(&own["anon:".len()..], "AAAAAAAAAAAAAAAA");
        for (method, template, required) in REQUIRED {
            let route = format!("{method} {template}");
            let is_in = |routes: &[&str]| routes.contains(&route.as_str());
            let is_open = *required == "-";
            let is_shown = is_in(COUNTS) || is_in(LIKERS) && public == Some("likers");
            // A bulk write rejects the lines of other users, and not the request.
            let other = if route == "POST /v1/likes" { 400 } else { 403 };
            for (credentials, user, is_allowed, refusal) in [
                (None, "ann", is_shown && public.is_some(), 401),
                (Some(&*bearer), own, is_shown || is_in(OWN), 403),
                (Some(&*bearer), "ann", is_shown, other),
                (Some(&*forged), "anon:AAAAAAAAAAAAAAAA", false, 401),
            ] {
                let answer = request_about(&served, method, template, user, credentials);
                let case = format!("{route} of {user} by {credentials:?} with {public:?}");
                if is_open || is_allowed {
                    assert!(answer.status < 400, "{case}: {}", answer.text());
                } else {
                    assert_eq!(answer.status, refusal, "{case}: {}", answer.text());
                }
            }
        }
    }
}

#[test]
fn public_reads_change_nothing_for_callers_with_a_token() {
    let folder = tempfile::tempdir().unwrap();
    let nodes = [None, Some("counts"), Some("likers")].map(|public| start(folder.path(), public));
    let mut callers = callers();
    // An administrator would stop the nodes.
    callers.retain(|(_, _, outcome)| !["missing", "admin"].contains(outcome));
    for (method, template, _) in REQUIRED {
        for (caller, credentials, _) in &callers {
            let statuses = nodes.each_ref().map(|served| {
                request_about(served, method, template, "ann", credentials.as_deref()).status
            });
            assert_eq!(statuses, [statuses[0]; 3], "{method} {template} by {caller}");
        }
    }
}
