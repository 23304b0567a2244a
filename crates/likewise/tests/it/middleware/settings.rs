//! Valid and invalid values of the middleware settings.

use likewise::Config;
use likewise::config::settings::Settings;
use likewise_server::http::middleware::cors::CorsOrigins;

use super::config;

fn parsed(text: &str) -> Result<Config, String> {
    let settings: Settings = toml::from_str(text).unwrap();
    Config::new(settings).map_err(|error| error.to_string())
}

#[test]
fn the_error_for_an_invalid_value_names_the_setting_and_says_what_to_do() {
    let origin = |value: &str, remedy: &str| {
        (format!("cors-origins = ['{value}']"), format!("cors-origins is {value:?}: {remedy}"))
    };
    let other = |text: &str, expected: &str| (text.to_owned(), expected.to_owned());
    let usual = "use a scheme, a host and optionally a port";
    for (text, expected) in [
        origin("shop.example", usual),
        origin("localhost:3000", usual),
        origin("https://shop.example/path", usual),
        origin("https://", usual),
        origin("https://*.shop.example", "an origin can't be a pattern"),
        origin("*.shop.example", "an origin can't be a pattern"),
        origin("https://u@shop.example", usual),
        origin("https://shop.example?a", usual),
        origin("https://shop.example:0", usual),
        origin("https://a b", usual),
        origin("app://bär", usual),
        origin("https://[::1", usual),
        origin("null", usual),
        other("cors-origins = []", "cors-origins is \"\": list the origins"),
        other(
            "cors-origins = ['*', 'https://a']",
            "cors-origins is \"*,https://a\": * already includes",
        ),
        other("tls-certificate-file = 'c'", "tls-certificate-file is \"c\": set tls-key-file too"),
        other("tls-key-file = 'k'", "tls-key-file is \"k\": set tls-certificate-file too"),
        other("rate-limit = 0", "rate-limit is \"0\": use a number from 1 to 1000000"),
        other("rate-limit = 1000001", "rate-limit is \"1000001\": use a number from 1"),
        other("rate-limit = 1\nrate-limit-burst = 0", "rate-limit-burst is \"0\": use a number"),
        other("rate-limit-burst = 5", "rate-limit-burst is \"5\": set rate-limit too"),
        other("trusted-proxies = ['proxy']", "trusted-proxies is \"proxy\": use an IP address"),
        other("trusted-proxies = ['10.0.0.0/33']", "trusted-proxies is \"10.0.0.0/33\": use"),
        other("connection-age-max = '10'", "connection-age-max is \"10\": use a number and a unit"),
        other("connection-age-max = '1ms'", "connection-age-max is \"1ms\": use a time from 100ms"),
        other("connection-age-max = '366days'", "connection-age-max is \"366days\": use a time"),
        other("drain-delay = 'soon'", "drain-delay is \"soon\": use a number and a unit"),
        other("drain-delay = '11m'", "drain-delay is \"11m\": use at most 10m"),
    ] {
        let problem = parsed(&text).unwrap_err();
        assert!(problem.starts_with(&expected), "{text}: {problem}");
    }
}

#[test]
fn an_origin_is_converted_into_the_form_that_browsers_send() {
    for (typed, sent) in [
        ("https://bär.example", "https://xn--br-via.example"),
        ("HTTPS://Shop.example:443/", "https://shop.example"),
        ("http://shop.example.:8080", "http://shop.example.:8080"),
        ("http://[0:0::1]:80", "http://[::1]"),
        ("capacitor://localhost", "capacitor://localhost"),
        ("ionic://My-App:80/", "ionic://my-app:80"),
    ] {
        let cors = parsed(&format!("cors-origins = ['{typed}']")).unwrap().middleware.cors;
        assert_eq!(cors, Some(CorsOrigins::Listed(vec![sent.parse().unwrap()])), "{typed}");
    }
}

#[test]
fn valid_values_are_accepted_and_everything_is_off_by_default() {
    let origins = "cors-origins = ['https://shop.example', 'http://localhost:3000', 'http://[::1]:8', 'app://x']";
    match parsed(origins).unwrap().middleware.cors {
        Some(CorsOrigins::Listed(list)) => assert_eq!(list.len(), 4),
        other => panic!("{other:?}"),
    }
    assert_eq!(parsed("cors-origins = ['*']").unwrap().middleware.cors, Some(CorsOrigins::Any));
    let rate = parsed("rate-limit = 7").unwrap().middleware.rate.unwrap();
    assert_eq!((rate.per_second, rate.burst), (7, 7));
    let networks =
        parsed("trusted-proxies = ['10.1.2.3/8', '::ffff:192.0.2.1', 'fd00::/8']").unwrap();
    let networks: Vec<String> =
        networks.middleware.trusted_proxies.iter().map(ToString::to_string).collect();
    assert_eq!(networks, ["10.0.0.0/8", "192.0.2.1/32", "fd00::/8"]);
    assert_eq!(
        config(Settings::default()).middleware,
        likewise_server::http::middleware::MiddlewareConfig::default()
    );
}
