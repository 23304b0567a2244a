//! Removes the spaces around the items of each list in the settings, so that `a, b` is the same list as `a,b`.

use crate::settings::Settings;

/// The same settings without those spaces. `jwt-audience` keeps them, because its commas may be part of a single audience.
pub(super) fn trimmed(settings: &Settings) -> Settings {
    let mut table = settings.table();
    let lists = table.iter_mut().filter(|(setting, _)| *setting != "jwt-audience");
    for item in lists.filter_map(|(_, value)| value.as_array_mut()).flatten() {
        if let toml::Value::String(text) = item {
            *text = text.trim().to_owned();
        }
    }
    table.try_into().expect("the table was made from settings")
}

#[cfg(test)]
mod tests {
    use crate::Config;
    use crate::settings::Settings;

    #[test]
    fn spaces_around_the_items_of_any_list_change_nothing() {
        let config = |space: &str| {
            let list =
                |items: [&str; 2]| Some(items.map(|it| format!("{space}{it}{space}")).into());
            let settings = Settings {
                name: Some("a".into()),
                cluster: Some("127.0.0.1:9293".into()),
                shard: Some("x".into()),
                join: list(["127.0.0.1:1", "127.0.0.1:2"]),
                voters: list(["a", "b"]),
                shards: list(["x", "y"]),
                kinds: list(["like", "heart"]),
                cors_origins: list(["https://a.example", "https://b.example"]),
                trusted_proxies: list(["10.0.0.0/8", "127.0.0.1"]),
                ..Settings::default()
            };
            format!("{:?}", Config::new(settings).unwrap())
        };
        assert_eq!(config(" "), config(""));
    }
}
