//! Addresses and paths from the command line stay text in the files and in the printed commands, or are refused.

use super::site::{BLOG, LOGINS, Site, step};

#[test]
fn paths_with_special_characters_reach_the_node_unchanged() {
    let mut site = Site::new();
    let folder = "Ann's $HOME; `pwd` #é & (more)";
    let backup = "a \"b\" 'c' {$HOME} \\n ''' * #";
    site.folder = folder.into();
    site.backup = backup.to_owned();
    let steps = site.set_up(BLOG);
    let root = site.root.path().canonicalize().unwrap();
    assert_eq!(site.settings().backup.as_deref(), root.join(backup).to_str());
    assert_eq!(site.settings().data, Some(root.join(folder).join("data")));
    assert_eq!(step(&steps, "import "), format!("\"{}/{folder}/Caddyfile\"", root.display()));

    let _node = site.start(&steps);
    site.check(&steps);
    let pack = format!("({} && tar -tzf ~/likewise-settings.tar.gz", step(&steps, "("));
    let packed = String::from_utf8(site.shell(&pack).output().unwrap().stdout).unwrap();
    assert_eq!(packed, "likewise.toml\nCaddyfile\ntokens\nadmin.token\nanonymous.key\n");
}

#[test]
fn an_existing_data_folder_stays_one_value() {
    let site = Site::new();
    site.write("likewise.toml", r#"data = "/srv/a\"\ninsecure = true\n'''""#);
    site.set_up(LOGINS);
    assert_eq!(site.settings().data, Some("/srv/a\"\ninsecure = true\n'''".into()));
    assert_eq!(site.settings().insecure, None);
}

#[test]
fn a_path_that_cannot_stay_text_is_refused() {
    for folder in ["a\nb", "{$HOME}", "a}", "a\"b", "a\\b", "a*", "a?", "[a]", "a\u{1b}[2J", "~/a"]
    {
        let mut site = Site::new();
        site.folder = folder.into();
        site.assert_refused(&mut site.init(BLOG), 2, "--dir");
    }
    for backup in ["", "a\nb", "s3://backups/a\nb", "https://s3.example/likes"] {
        let mut site = Site::new();
        site.backup = backup.to_owned();
        site.assert_refused(&mut site.init(BLOG), 2, "--backup");
    }
}

#[test]
fn an_address_with_special_characters_in_its_host_is_refused() {
    let site = Site::new();
    let hosts = [
        "a\"b",
        "a'b",
        "a b",
        "a{b}",
        "{$HOME}",
        "a$b",
        "a\nb",
        "a%7Bb",
        "a,b",
        "*.a",
        "a`b`",
        "a:0",
        "a.",
        "-oProxyCommand",
    ];
    let addresses = hosts.map(|host| format!("https://{host}"));
    for address in addresses.iter().map(String::as_str).chain(["", "blog.example", "ftp://a"]) {
        site.assert_refused(&mut site.init(&["logins", address]), 2, "SITE");
        let blog = ["blog", "https://blog.example", "--at", address];
        site.assert_refused(&mut site.init(&blog), 2, "--at");
    }
}

#[test]
fn the_path_of_a_site_is_written_nowhere() {
    let site = Site::new();
    let steps = site.set_up(&["logins", "https://shop.example/\"marker' {$marker}?marker#marker"]);
    assert!(site.files().values().chain([&steps]).all(|text| !text.contains("marker")));
}
