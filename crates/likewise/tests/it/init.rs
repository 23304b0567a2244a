//! `likewise init`, always with `--dir`: both forms lead to a like, and existing files stay.

use std::fs;
use std::os::unix::fs::PermissionsExt;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use likewise_harness::{binary, jwt};
use serde_json::{Value, json};

mod site;
mod ownership;
mod refusals;
mod special_characters;

use site::{BLOG, LOGINS, Site, step};

/// The modes of the folder and of its files.
fn assert_modes(site: &Site, own_secrets: &[&str]) {
    let mode = |name: &str| site.folder.join(name).metadata().unwrap().permissions().mode() & 0o777;
    assert_eq!(site.files().len(), 4 + own_secrets.len(), "{:?}", site.files().keys());
    assert_eq!([".", "likewise.toml", "Caddyfile"].map(mode), [0o755, 0o644, 0o644]);
    assert!(["admin.token", "tokens"].iter().chain(own_secrets).all(|name| mode(name) == 0o600));
    assert_eq!(mode(&site.backup), 0o700);
}

#[test]
fn a_reader_of_a_blog_likes_a_post_after_the_printed_steps() {
    let site = Site::new();
    let steps =
        site.set_up(&["blog", "https://blog.example/ann/", "--at", "https://likes.example"]);
    assert_modes(&site, &["anonymous.key"]);
    assert!(steps.contains(" https://likes.example/\n"), "{steps}");
    assert!(!steps.contains(site.read("admin.token").trim()), "{steps}");
    let origins = site.settings().cors_origins.unwrap();
    assert_eq!(origins, ["https://blog.example", "https://www.blog.example"]);
    let proxy = format!(
        "\nhttps://likes.example {{\n\trespond /metrics 404\n\treverse_proxy {} {{",
        site.http
    );
    assert!(site.read("Caddyfile").contains(&proxy));

    let _node = site.start(&steps);
    let (_, visitor) = site.send("POST", "/v1/visitors", None);
    let [user, token] = ["user", "token"].map(|field| visitor[field].as_str().unwrap());
    let like = |post| site.send("PUT", &format!("/v1/posts/{post}/likes/{user}"), Some(token)).0;
    assert_eq!([like("blog%2Fbread"), like("other")], [200, 403]);
    assert_eq!(site.send("GET", "/v1/posts/blog%2Fbread", None).1["likes"], 1);
    site.check(&steps);
}

#[test]
fn a_user_with_a_jwt_likes_only_its_posts_after_the_printed_steps() {
    let site = Site::new();
    let steps = site.set_up(LOGINS);
    assert_modes(&site, &["jwks.json", "web.token"]);
    let (_, port) = site.http.split_once(':').unwrap();
    assert_eq!(step(&steps, "ssh "), format!("-N -L {port}:{} shop.example", site.http));
    assert_eq!(step(&steps, "http://"), format!("{}/", site.http));
    assert!(site.read("Caddyfile").contains("\nhandle_path /likes/* {\n"));
    assert!(site.read("Caddyfile").contains("\n\trespond /ui* "));

    let _node = site.start(&steps);
    let keys: Value = serde_json::from_str(&site.read("jwks.json")).unwrap();
    let key = URL_SAFE_NO_PAD.decode(keys["keys"][0]["k"].as_str().unwrap()).unwrap();
    let claims = json!({ "sub": "7", "iss": "https://shop.example", "aud": "likes", "exp": jwt::now() + 600, "posts": ["book/77"] });
    let token = jwt::signed_by(&key, &json!({ "alg": "HS256" }), &claims);
    let like = |token| site.send("PUT", "/v1/posts/book%2F77/likes/7", token).0;
    assert_eq!([like(None), like(Some(&token))], [401, 200]);
    assert_eq!(site.send("PUT", "/v1/posts/draft/likes/7", Some(&token)).0, 403);
    let guest =
        jwt::signed_by(&key, &json!({ "alg": "HS256" }), &jwt::but(claims, "sub", Value::Null));
    assert_eq!(site.send("GET", "/v1/posts/book%2F77", Some(&guest)).1["likes"], 1);
    for path in ["/v1/posts/draft", "/v1/total?prefix=book/"] {
        let status = |token| site.send("GET", path, token).0;
        assert_eq!([status(None), status(Some(&guest))], [401, 403], "{path}");
    }
    assert_eq!(site.send("DELETE", "/v1/users/7", Some(site.read("web.token").trim())).0, 200);
    assert_ne!(site.send("POST", "/v1/visitors", None).0, 200);
    site.check(&steps);
}

#[test]
fn the_dashboard_of_a_site_with_logins_can_get_an_address_of_its_own() {
    let site = Site::new();
    let with_address = |address| ["logins", "https://shop.example", "--at", address];
    for own in ["https://shop.example", "https://www.shop.example/", "http://shop.example"] {
        site.assert_refused(&mut site.init(&with_address(own)), 2, "the site's own address");
    }
    site.assert_refused(&mut site.init(&with_address("https://shop.example/a")), 2, "the path");

    let steps = site.set_up(&with_address("https://likes.example"));
    assert!(steps.contains(" https://likes.example/\n") && !steps.contains("ssh"), "{steps}");
    assert!(steps.contains("/dashboard.caddyfile\n"), "{steps}");
    assert!(site.read("dashboard.caddyfile").contains("\nhttps://likes.example {\n"));

    // The address changes no other file, so a running site can add the address later.
    let files = site.files();
    fs::remove_file(site.folder.join("dashboard.caddyfile")).unwrap();
    assert!(site.set_up(LOGINS).contains("nothing has changed"));
    assert!(site.set_up(&with_address("https://likes.example")).contains("caddyfile is new"));
    assert_eq!(site.files(), files);
}

#[test]
fn a_repeated_run_leaves_the_counts_of_a_site_public() {
    let site = Site::new();
    site.set_up(LOGINS);
    let settings = site.read("likewise.toml") + "public = \"counts\"\n";
    site.write("likewise.toml", &settings);
    assert!(site.set_up(LOGINS).contains("nothing has changed"));
    assert_eq!(site.read("likewise.toml"), settings);
}

#[test]
fn a_repeated_run_warns_if_the_site_passes_the_dashboard_on() {
    let site = Site::new();
    site.set_up(LOGINS);
    site.write("Caddyfile", &site.read("Caddyfile").replace("respond /ui* ", "# "));
    let warning = String::from_utf8(site.init(LOGINS).output().unwrap().stderr).unwrap();
    assert!(warning.contains("add the line `respond /ui* 404`"), "{warning}");
}

#[test]
fn default_settings_are_replaced_and_an_interrupted_run_keeps_its_secrets() {
    let site = Site::new();
    let example = include_str!("../../../../docs/likewise.example.toml");
    let packaged = example.replace("\"./likewise-data\"", "\"/srv/likes\"");
    site.write("likewise.toml", &packaged);
    site.set_up(BLOG);
    assert_eq!(site.settings().data, Some("/srv/likes".into()));
    let first = site.files();
    site.write("likewise.toml", &packaged);
    site.set_up(BLOG);
    assert_eq!(site.files(), first);
}

#[test]
fn a_repeated_run_changes_nothing() {
    let site = Site::new();
    let steps = site.set_up(BLOG);
    let _node = site.start(&steps);
    site.write("Caddyfile", &format!("# Edited.\n{}", site.read("Caddyfile")));
    let before = site.files();
    let repeated = site.set_up(BLOG);
    assert_eq!(repeated.split_once('\n').unwrap().1, steps.split_once('\n').unwrap().1);
    let moved =
        site.init(&["blog", "https://blog.example", "--at", "https://new.example"]).output();
    let warning = String::from_utf8(moved.unwrap().stderr).unwrap();
    assert!(warning.contains("does not have the address https://new.example"), "{warning}");
    assert_eq!(site.files(), before);
}

#[test]
fn a_repeated_run_names_each_missing_file_and_makes_no_new_secret() {
    let site = Site::new();
    site.set_up(LOGINS);
    for name in ["jwks.json", "Caddyfile"] {
        fs::remove_file(site.folder.join(name)).unwrap();
    }
    let before = site.files();
    let output = site.init(LOGINS).output().unwrap();
    let warnings = String::from_utf8(output.stderr).unwrap();
    assert!(warnings.contains("jwks.json is missing"), "{warnings}");
    assert!(warnings.contains("Caddyfile is missing"), "{warnings}");
    assert_eq!(site.files(), before);
}

#[test]
fn a_repeated_run_warns_if_caddy_has_another_port() {
    let site = Site::new();
    site.set_up(LOGINS);
    site.write("Caddyfile", &site.read("Caddyfile").replace(&site.http, "127.0.0.1:1"));
    let warning = String::from_utf8(site.init(LOGINS).output().unwrap().stderr).unwrap();
    assert!(warning.contains(&format!("does not have the address {}", site.http)), "{warning}");
}

#[test]
fn the_node_shares_no_port_with_caddy_and_no_place_with_its_backup() {
    let mut site = Site::new();
    let own_address = format!("http://{}", site.http);
    let blog = ["blog", "http://localhost:1313", "--at", &own_address];
    site.assert_refused(&mut site.init(&blog), 2, "Caddy needs that port");
    site.assert_refused(&mut site.init(&["logins", &own_address]), 2, "Caddy needs that port");
    let logins = ["logins", "http://localhost:1313", "--at", &own_address];
    site.assert_refused(&mut site.init(&logins), 2, "Caddy needs that port");
    for place in ["data", "data/backup", "likewise.toml"] {
        site.backup = site.folder.join(place).to_str().unwrap().to_owned();
        site.assert_refused(&mut site.init(BLOG), 2, "a folder of its own");
    }
}

#[test]
fn a_link_to_the_settings_stays() {
    let site = Site::new();
    site.write("linked.toml", "");
    std::os::unix::fs::symlink("linked.toml", site.folder.join("likewise.toml")).unwrap();
    site.assert_refused(&mut site.init(BLOG), 1, "symbolic link");
}

#[test]
fn other_settings_and_other_lines_for_caddy_stay() {
    let site = Site::new();
    site.set_up(BLOG);
    let second_blog = ["blog", "https://travel.example", "--at", "https://likes.example"];
    site.assert_refused(&mut site.init(&second_blog), 1, "likewise.toml");
    let edited = format!("{}access-log = true\n", site.read("likewise.toml"));
    for settings in [&edited, "durability = \"never\"", "durability ="] {
        site.write("likewise.toml", settings);
        site.assert_refused(&mut site.init(BLOG), 1, "likewise.toml");
    }
    fs::remove_file(site.folder.join("likewise.toml")).unwrap();
    site.write("Caddyfile", "# Edited.\n");
    site.assert_refused(&mut site.init(BLOG), 1, "Caddyfile");
}

#[test]
fn existing_tokens_stay_and_a_revoked_token_does_not_return() {
    let site = Site::new();
    let line = String::from_utf8(binary::run(&["token", "read"]).stderr).unwrap();
    site.write("tokens", &line);
    site.set_up(BLOG);
    assert!(site.read("tokens").strip_prefix(&line).unwrap().starts_with("admin sha256:"));

    fs::remove_file(site.folder.join("likewise.toml")).unwrap();
    site.write("tokens", &line);
    site.assert_refused(&mut site.init(BLOG), 1, "admin.token");
    fs::remove_file(site.folder.join("admin.token")).unwrap();
    site.write("anonymous.key", "");
    site.assert_refused(&mut site.init(BLOG), 1, "anonymous.key");
}
