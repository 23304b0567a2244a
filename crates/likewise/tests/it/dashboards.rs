//! Checks that the dashboard, the alerts and the documentation use only existing metrics. Otherwise a panel would be
//! empty, or an alert would never fire.

use std::path::Path;
use std::time::{Duration, Instant};

use likewise_harness::binary;
use likewise_harness::client::fetch;
use likewise_harness::follower::Follower;
use likewise_harness::node::{Node, Setup};
use likewise_harness::wait::TIMEOUT;
use serde_json::Value;

use super::promql::{Known, Named, named};

/// A query, where it is used, and the texts there that use labels of its result.
struct Query {
    source: String,
    query: String,
    texts: Vec<String>,
}

fn text(name: &str) -> String {
    let file = Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").join(name);
    std::fs::read_to_string(file).unwrap_or_else(|error| panic!("{name}: {error}"))
}

/// All queries of the dashboard.
fn of_dashboard() -> Vec<Query> {
    let dashboard: Value =
        serde_json::from_str(&text("deploy/helm/likewise/files/likewise.json")).unwrap();
    let mut queries = Vec::new();
    for panel in dashboard["panels"].as_array().unwrap() {
        let title = panel["title"].as_str().unwrap();
        for target in panel["targets"].as_array().into_iter().flatten() {
            queries.push(Query {
                source: format!("dashboard, {title}"),
                query: target["expr"].as_str().unwrap().to_owned(),
                texts: vec![target["legendFormat"].as_str().unwrap().to_owned()],
            });
        }
        if panel["type"] != "row" {
            let description = panel["description"].as_str().unwrap_or_default();
            assert!(!description.is_empty(), "panel {title} has no description");
        }
    }
    for variable in dashboard["templating"]["list"].as_array().unwrap() {
        queries.extend(variable["definition"].as_str().map(|query| Query {
            source: format!("dashboard, variable {}", variable["name"]),
            query: query.to_owned(),
            texts: Vec::new(),
        }));
    }
    queries
}

/// All queries of the alerts. Checks that each alert has a severity, a summary and a description.
fn of_alerts() -> Vec<Query> {
    let alerts = text("deploy/helm/likewise/files/alerts.yml");
    let alerts: Value = serde_saphyr::from_str(&alerts).unwrap();
    let groups = alerts["groups"].as_array().unwrap();
    let rules = groups.iter().flat_map(|group| group["rules"].as_array().unwrap());
    rules
        .map(|rule| {
            let query = rule["expr"].as_str().unwrap().to_owned();
            if let Some(name) = rule["record"].as_str() {
                return Query {
                    source: format!("recording rule {name}"),
                    query,
                    texts: Vec::new(),
                };
            }
            let name = rule["alert"].as_str().unwrap();
            let severity = rule["labels"]["severity"].as_str().unwrap();
            assert!(["critical", "warning"].contains(&severity), "{name}: {severity}");
            let texts = ["summary", "description"].map(|kind| {
                let text = rule["annotations"][kind].as_str();
                text.unwrap_or_else(|| panic!("{name} has no {kind}")).to_owned()
            });
            Query { source: format!("alert {name}"), query, texts: texts.into() }
        })
        .collect()
}

/// The metrics between backticks in the pages for operators.
fn of_guide() -> Vec<Query> {
    let pages = ["operating/monitoring", "operating/access", "operating/cluster"];
    let guide = pages.map(|page| text(&format!("docs/{page}.md"))).join("\n");
    let spans = guide.split('`').skip(1).step_by(2);
    let is_metric = |span: &&str| span.starts_with("likewise_") || span.starts_with("process_");
    spans
        .filter(is_metric)
        .map(|span| Query {
            source: format!("docs, `{span}`"),
            query: span.to_owned(),
            texts: Vec::new(),
        })
        .collect()
}

impl Query {
    /// The names in the query, and the labels in its texts.
    fn named(&self) -> Named {
        let mut named = named(&self.query);
        let of_templates = self.texts.iter().flat_map(|text| text.split("{{").skip(1));
        for inside in of_templates.filter_map(|rest| rest.split("}}").next()) {
            let first = inside.split('|').next().unwrap_or_default().trim();
            let label = first.strip_prefix("$labels.").unwrap_or(first);
            if label != "$value" {
                named.labels.insert(label.to_owned());
            }
        }
        named
    }
}

fn page(node: &Node) -> String {
    let url = format!("{}/metrics", node.url);
    ureq::get(&url).call().unwrap().body_mut().read_to_string().unwrap()
}

/// Sends a request and ignores the response.
fn send(node: &Node, path: &str) {
    let agent = ureq::Agent::config_builder().http_status_as_error(false).build();
    let agent: ureq::Agent = agent.into();
    let _ = agent.get(format!("{}{path}", node.url)).call().unwrap();
}

/// The metrics of two nodes that are voters of one cluster, after some requests, and those of a node with shards and of
/// a continuous backup.
fn measured() -> Known {
    let folders = [(); 4].map(|()| tempfile::tempdir().unwrap());
    let voters = ["--cluster", "127.0.0.1:0", "--voters", "tested,other"];
    // There is no collector at this address, so spans are lost and counted.
    let traces = ["--trace-endpoint", "http://127.0.0.1:9"];
    let node = Node::start(folders[0].path(), &[&voters[..], &traces].concat());
    // There is no majority yet.
    send(&node, "/v1/posts/p?consistency=linearizable&timeout=10ms");
    send(&node, "/readyz");
    let cluster: Value = {
        let answer = ureq::get(format!("{}/v1/cluster", node.url)).call();
        serde_json::from_str(&answer.unwrap().body_mut().read_to_string().unwrap()).unwrap()
    };
    let address = cluster["members"][0]["address"].as_str().unwrap();
    let joining = [&voters[..], &["--join", address]].concat();
    let _other = Setup { name: "other".to_owned(), ..Setup::single(folders[1].path()) }
        .with(&joining)
        .start();
    let shards = ["--cluster", "127.0.0.1:0", "--shards", "a,b", "--shard", "a", "--voters=tested"];
    let mut known = Known::default();
    known.add(&page(&Node::start(folders[2].path(), &shards)));
    let target = folders[3].path().to_str().unwrap();
    let follower = Follower::start(binary::command(), target, &node.url, &[]);
    known.add(&fetch(&format!("{}/metrics", follower.url)).unwrap().1);
    let deadline = Instant::now() + TIMEOUT;
    loop {
        let page = page(&node);
        known.add(&page);
        if page.contains("likewise_cluster_missing_entries{peer=\"other\"}") {
            return known;
        }
        assert!(Instant::now() < deadline, "the nodes are not linked:\n{page}");
        std::thread::sleep(Duration::from_millis(50));
    }
}

#[test]
fn dashboard_alerts_and_guide_use_only_existing_metrics() {
    let known = measured();
    let (dashboard, alerts, guide) = (of_dashboard(), of_alerts(), of_guide());
    assert!(dashboard.len() > 50 && alerts.len() > 20 && guide.len() > 5, "queries are missing");
    let all = dashboard.iter().chain(&alerts).chain(&guide);
    let unknown: Vec<String> = all
        .flat_map(|query| {
            let problems = known.unknown(&query.named());
            problems.into_iter().map(|problem| format!("{}: {problem}", query.source))
        })
        .collect();
    assert!(unknown.is_empty(), "{}", unknown.join("\n"));
}
