//! `GET /v1/settings` tells an administrator the settings that concern buttons.

use likewise::Config;
use likewise::config::settings::Settings;
use likewise_harness::jwt::{claims, signed};
use serde_json::json;

use super::{token, with_settings};
use crate::api::client::{Answer, Served};

fn ask(served: &Served, token: &str) -> Answer {
    let bearer = format!("Bearer {token}");
    served.client().request("GET", "/v1/settings", &[("authorization", &bearer)], b"")
}

fn list(entries: &[&str]) -> Vec<String> {
    entries.iter().map(|&entry| entry.to_owned()).collect()
}

#[test]
fn the_settings_of_an_open_node_have_every_field() {
    for origins in [vec![], list(&["*"])] {
        let settings = Settings {
            http: Some("127.0.0.1:0".to_owned()),
            in_memory: Some(true),
            cors_origins: (!origins.is_empty()).then(|| origins.clone()),
            ..Settings::default()
        };
        let served = Served::start_with(Config::new(settings).unwrap());
        let expected = json!({
            "access_control": false, "public": null, "anonymous": false, "jwts": false, "jwt_posts": false,
            "cors_origins": origins, "visitor_prefixes": [], "kinds": [],
        });
        assert_eq!(served.client().get("/v1/settings").json(), expected);
    }
}

#[test]
fn only_an_administrator_gets_the_settings_with_lists_in_their_order() {
    let origins = list(&["https://travel.example", "https://blog.example"]);
    let prefixes = list(&["travel/", "blog/"]);
    let kinds = list(&["👍", "vote:", "❤️", "like"]);
    let settings = Settings {
        public: Some("likers".to_owned()),
        anonymous: Some(true),
        jwt_posts: Some(true),
        cors_origins: Some(origins.clone()),
        visitor_prefixes: Some(prefixes.clone()),
        kinds: Some(kinds.clone()),
        ..Settings::default()
    };
    let folder = tempfile::tempdir().unwrap();
    let served = with_settings(folder.path(), settings);
    let expected = json!({
        "access_control": true, "public": "likers", "anonymous": true, "jwts": true, "jwt_posts": true,
        "cors_origins": origins, "visitor_prefixes": prefixes, "kinds": kinds,
    });
    assert_eq!(ask(&served, &token("admin")).json(), expected);
    assert_eq!(served.client().get("/v1/settings").status, 401);
    for other in [token("read"), token("write"), signed(&claims("ann"))] {
        assert_eq!(ask(&served, &other).status, 403);
    }
}
