//! Every method of every route again, for callers without a token and with an anonymous one, at each level of `--public`.

use likewise::config::settings::Settings;
use likewise_access::permission::RequiredPermission::{
    ClearAsUser, Public, ReadAsUser, ReadPosts, WriteAsUser,
};
use likewise_server::http::Endpoint;

use super::{
    POST, all_endpoints, callers, names_post, request, request_about, token, with_settings,
};
use crate::api::client::Served;

/// A user who likes [`POST`], and whom no request names. So a response that has this id shows the likers.
const LIKER: &str = "someone-else";

/// A kind whose likers no visitor may see. Only [`PRIVATE_LIKER`] has such a like.
const PRIVATE_KIND: &str = "bookmark";
const PRIVATE_LIKER: &str = "someone-private";

const REMEDY: &str = "a handler whose response names users must pass Disclosure::Likers";

fn admin() -> String {
    format!("Bearer {}", token("admin"))
}

fn start(folder: &std::path::Path, public: Option<&str>) -> Served {
    let settings = Settings {
        public: public.map(str::to_owned),
        anonymous: Some(true),
        private_kinds: Some(vec![PRIVATE_KIND.to_owned()]),
        ..Settings::default()
    };
    let served = with_settings(folder, settings);
    for (user, kind) in [(LIKER, "like"), (PRIVATE_LIKER, PRIVATE_KIND)] {
        let path = format!("/v1/posts/{POST}/likes/{user}?kind={kind}");
        served.client().request("PUT", &path, &[("authorization", &admin())], b"").json();
    }
    served
}

/// Whether a read of a post shows who likes the post, and not only how many do.
fn shows_likers(served: &Served, endpoint: &Endpoint) -> bool {
    endpoint.is_stream
        || endpoint.template.contains("{user}")
        || request(served, endpoint, Some(&admin())).text().contains(LIKER)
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
        for endpoint in &all_endpoints() {
            let route = format!("{} {}", endpoint.method, endpoint.template);
            let is_shown = endpoint.required == ReadPosts
                && names_post(endpoint)
                && (public == Some("likers") || !shows_likers(&served, endpoint));
            let is_own = match endpoint.required {
                ReadAsUser | WriteAsUser | ClearAsUser => true,
                required => required == ReadPosts && endpoint.template.contains("{user}"),
            };
            // These requests have no query string. So a read with a required parameter refuses even an administrator.
            let needs_parameter = endpoint.method == "GET"
                && request(&served, endpoint, Some(&admin())).status == 400;
            // A bulk write rejects the lines of other users, and not the request.
            let other = if route == "POST /v1/likes" { 400 } else { 403 };
            for (credentials, user, is_allowed, refusal) in [
                (None, "ann", is_shown && public.is_some(), 401),
                (Some(&*bearer), own, is_shown || is_own, 403),
                (Some(&*bearer), "ann", is_shown, other),
                (Some(&*forged), "anon:AAAAAAAAAAAAAAAA", false, 401),
            ] {
                let answer = request_about(&served, endpoint, user, "", credentials);
                let case = format!("{route} of {user} by {credentials:?} with {public:?}");
                if endpoint.required == Public || is_allowed {
                    let is_served = answer.status < 400 || answer.status == 400 && needs_parameter;
                    assert!(is_served, "{case}: {}", answer.text());
                } else {
                    assert_eq!(answer.status, refusal, "{case}: {}; {REMEDY}", answer.text());
                }
            }
        }
    }
}

/// `public/private_kinds.rs` tests streams, and the reads that name users only on request.
#[test]
fn no_plain_read_shows_the_likers_of_a_private_kind() {
    let folder = tempfile::tempdir().unwrap();
    let served = start(folder.path(), Some("likers"));
    let mut shown_to_admin = 0;
    for endpoint in all_endpoints().iter().filter(|endpoint| endpoint.required == ReadPosts) {
        for query in ["kind=*".to_owned(), format!("kind={PRIVATE_KIND}")] {
            let shows_liker = |credentials: Option<&str>| {
                request_about(&served, endpoint, "ann", &query, credentials)
                    .text()
                    .contains(PRIVATE_LIKER)
            };
            assert!(!shows_liker(None), "{}?{query}: {REMEDY}", endpoint.template);
            shown_to_admin += usize::from(shows_liker(Some(&admin())));
        }
    }
    assert!(shown_to_admin > 0, "no request of this test asks for the private likers");
}

#[test]
fn public_reads_change_nothing_for_callers_with_a_token() {
    let folder = tempfile::tempdir().unwrap();
    let nodes = [None, Some("counts"), Some("likers")].map(|public| start(folder.path(), public));
    let mut callers = callers();
    // An administrator would stop the nodes.
    callers.retain(|(_, _, outcome)| !["missing", "admin"].contains(outcome));
    for endpoint in all_endpoints() {
        for (caller, credentials, _) in &callers {
            let statuses = nodes
                .each_ref()
                .map(|served| request(served, &endpoint, credentials.as_deref()).status);
            assert_eq!(statuses, [statuses[0]; 3], "{endpoint:?} by {caller}");
        }
    }
}
