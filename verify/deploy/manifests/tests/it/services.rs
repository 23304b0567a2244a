//! Services, network policies and disruption budgets select the right pods and existing ports.

use serde_json::{Value, json};

use super::rendering::{Rendering, list, name, protocol, rendering, renderings, text};
use super::settings::variables;

/// The labels of the pods of nodes.
pub(crate) fn node_labels(rendering: &Rendering) -> &Value {
    &rendering.set()["template"]["metadata"]["labels"]
}

/// Whether a selector matches a pod with these labels.
pub(crate) fn selects(selector: &Value, labels: &Value) -> bool {
    let selector = selector.as_object().unwrap();
    !selector.is_empty() && selector.iter().all(|(key, value)| labels[key] == *value)
}

/// Whether a `LabelSelector` matches the labels. It must not have expressions, which these tests don't evaluate.
pub(crate) fn matches(selector: &Value, labels: &Value) -> bool {
    assert_eq!(selector.as_object().unwrap().len(), 1, "{selector}");
    selects(&selector["matchLabels"], labels)
}

#[test]
fn the_stateful_set_selects_its_pods_and_spreads_its_voters() {
    for rendering in renderings() {
        let labels = node_labels(&rendering);
        assert!(matches(&rendering.set()["selector"], labels), "{}", rendering.name);
        let spread = list(&rendering.pod()["topologySpreadConstraints"]);
        let over: Vec<&str> = spread.clone().map(|rule| text(&rule["topologyKey"])).collect();
        let variables = variables(&rendering);
        if variables.contains_key("LIKEWISE_ZONE") {
            assert_eq!(over, ["topology.kubernetes.io/zone", "kubernetes.io/hostname"]);
        } else {
            assert_eq!(over, ["kubernetes.io/hostname"], "{}", rendering.name);
        }
        let voters = variables.get("LIKEWISE_VOTERS").into_iter().flat_map(|list| list.split(','));
        let indexes: Vec<&str> = voters.map(|voter| voter.rsplit_once('-').unwrap().1).collect();
        // Without several voters, all pods are spread.
        let only_voters = if indexes.len() > 1 {
            json!([{ "key": "apps.kubernetes.io/pod-index", "operator": "In", "values": indexes }])
        } else {
            Value::Null
        };
        for spread in spread {
            let selector = &spread["labelSelector"];
            assert!(selects(&selector["matchLabels"], labels), "{}", rendering.name);
            assert_eq!(selector["matchExpressions"], only_voters, "{}", rendering.name);
        }
    }
}

#[test]
fn pods_without_a_zone_prefer_different_zones() {
    for rendering in renderings() {
        if variables(&rendering).contains_key("LIKEWISE_ZONE") {
            continue;
        }
        let voters = &rendering.pod()["topologySpreadConstraints"][0]["labelSelector"];
        let all_pods = json!({ "matchLabels": voters["matchLabels"] });
        let mut expected = vec![voters, &all_pods];
        expected.dedup();

        let anti_affinity = &rendering.pod()["affinity"]["podAntiAffinity"];
        let mut selectors = Vec::new();
        for preference in list(&anti_affinity["preferredDuringSchedulingIgnoredDuringExecution"]) {
            let term = &preference["podAffinityTerm"];
            assert_eq!(term["topologyKey"], "topology.kubernetes.io/zone");
            selectors.push(&term["labelSelector"]);
        }
        assert_eq!(selectors, expected, "{}", rendering.name);
    }
}

#[test]
fn every_service_selects_only_nodes() {
    for rendering in renderings() {
        for service in rendering.all("Service") {
            let (name, spec) = (name(service), &service["spec"]);
            let selector = &spec["selector"];
            assert!(selects(selector, node_labels(&rendering)), "{}: {name}", rendering.name);
            for pod in rendering.all("Pod") {
                assert!(!selects(selector, &pod["metadata"]["labels"]), "{}", rendering.name);
            }
            for port in list(&spec["ports"]) {
                let target = text(&port["targetPort"]);
                let mut ports = list(&rendering.node()["ports"]);
                let container = ports.find(|port| port["name"] == target);
                let container = container.unwrap_or_else(|| panic!("{name}: no port {target}"));
                assert_eq!(protocol(port), protocol(container), "{name}");
                // A headless service can't map ports.
                if spec["clusterIP"] == "None" {
                    assert_eq!(port["port"], container["containerPort"], "{name}");
                }
            }
        }
    }
}

#[test]
fn only_the_service_for_peers_includes_nodes_that_are_not_ready() {
    for rendering in renderings() {
        let headless = text(&rendering.set()["serviceName"]);
        let (nodes, clients): (Vec<&Value>, Vec<&Value>) =
            rendering.all("Service").into_iter().partition(|service| name(service) == headless);
        let [nodes] = nodes[..] else { panic!("{}: no {headless}", rendering.name) };
        assert_eq!(nodes["spec"]["clusterIP"], "None");
        assert_eq!(nodes["spec"]["publishNotReadyAddresses"], true);
        assert!(!clients.is_empty());
        for service in clients {
            assert!(service["spec"]["publishNotReadyAddresses"].is_null(), "{}", name(service));
            assert!(service["spec"]["clusterIP"].is_null(), "{}", name(service));
        }
    }
}

/// The monitoring port needs no token, so no load balancer and no Ingress may lead to it.
#[test]
fn only_the_headless_service_has_the_monitoring_port() {
    for rendering in renderings() {
        for service in rendering.all("Service") {
            let spec = &service["spec"];
            let has_port = list(&spec["ports"]).any(|port| port["targetPort"] == "monitoring");
            assert_eq!(has_port, spec["clusterIP"] == "None", "{}", rendering.name);
        }
    }
}

#[test]
fn minikube_has_a_fixed_port_and_service_name() {
    let rendering = rendering("kustomize-minikube");
    let services = rendering.all("Service");
    let spec = |wanted: &str| {
        let service = services.iter().find(|service| name(service) == wanted);
        &service.unwrap()["spec"]
    };
    assert_eq!(spec("likewise")["type"], "LoadBalancer");
    let port = &spec("likewise")["ports"][0];
    assert_eq!((&port["port"], &port["nodePort"]), (&json!(80), &json!(31_001)));
    assert_eq!(spec("distributed-likes-service-cluster")["ports"][0]["port"], 80);
    assert_eq!(rendering.node()["image"], "likewise:latest");
    assert_eq!(rendering.node()["imagePullPolicy"], "Never");
}

/// Any two pods may be a majority of the voters, so the budget does not grow with the number of pods.
#[test]
fn a_disruption_budget_allows_one_unavailable_node() {
    for rendering in renderings() {
        let budgets = rendering.all("PodDisruptionBudget");
        assert_eq!(budgets.len(), usize::from(rendering.replicas() > 1), "{}", rendering.name);
        for budget in budgets {
            let spec = &budget["spec"];
            assert!(matches(&spec["selector"], node_labels(&rendering)));
            assert_eq!(spec["maxUnavailable"], 1);
            assert_eq!(spec["unhealthyPodEvictionPolicy"], "AlwaysAllow");
        }
    }
}

/// The ports of a rule as `PORT/PROTOCOL`.
pub(crate) fn ports(rule: &Value) -> Vec<String> {
    let port = |port: &Value| match &port["port"] {
        Value::String(name) => format!("{name}/{}", protocol(port)),
        number => format!("{number}/{}", protocol(port)),
    };
    list(&rule["ports"]).map(port).collect()
}

#[test]
fn network_policies_allow_only_nodes_at_the_cluster_port() {
    let mut policies = 0;
    for rendering in renderings() {
        let labels = node_labels(&rendering);
        for policy in rendering.all("NetworkPolicy") {
            policies += 1;
            let spec = &policy["spec"];
            assert!(matches(&spec["podSelector"], labels));
            assert_eq!(spec["policyTypes"], json!(["Ingress", "Egress"]));
            let ingress: Vec<&Value> = list(&spec["ingress"]).collect();
            let [clients, nodes] = ingress[..] else { panic!("{}", rendering.name) };
            let redis = (rendering.name == "helm-memory").then_some("redis/TCP");
            let expected: Vec<&str> =
                ["http/TCP", "monitoring/TCP"].into_iter().chain(redis).collect();
            assert_eq!(ports(clients), expected, "{}", rendering.name);
            assert_eq!(ports(nodes), ["cluster-tcp/TCP", "cluster-udp/UDP"]);
            let known = list(&rendering.node()["ports"]);
            let known = known.map(|port| format!("{}/{}", text(&port["name"]), protocol(port)));
            let known: Vec<String> = known.collect();
            assert!(ingress.iter().flat_map(|rule| ports(rule)).all(|port| known.contains(&port)));
            let from: Vec<&Value> = list(&nodes["from"]).collect();
            let [from] = from[..] else { panic!("{}: one peer is expected", rendering.name) };
            assert!(matches(&from["podSelector"], labels));
            assert_eq!(from.as_object().unwrap().len(), 1, "{from}");

            let egress: Vec<&Value> = list(&spec["egress"]).collect();
            assert_eq!(ports(egress[0]), ["53/UDP", "53/TCP"]);
            assert!(egress[0]["to"].is_null());
            assert_eq!(ports(egress[1]), ["9293/TCP", "9293/UDP"]);
            let to: Vec<&Value> = list(&egress[1]["to"]).collect();
            assert!(to.len() == 1 && matches(&to[0]["podSelector"], labels));
            let more: Vec<Vec<String>> = egress[2..].iter().map(|rule| ports(rule)).collect();
            // The trace collector, the S3 server, and the additional rules in the values.
            let expected: &[[&str; 1]] = match rendering.name.as_str() {
                "helm-everything" => &[["4318/TCP"], ["443/TCP"]],
                "helm-backup" => &[["9000/TCP"], ["80/TCP"]],
                "kustomize-backup" => &[["443/TCP"]],
                _ => &[],
            };
            assert_eq!(more, expected, "{}", rendering.name);
        }
    }
    assert_eq!(policies, 15);
}

#[test]
fn a_network_policy_with_client_restrictions_allows_the_helm_test() {
    let rendering = rendering("helm-everything");
    let labels = &rendering.the("Pod")["metadata"]["labels"];
    let from = list(&rendering.the("NetworkPolicy")["spec"]["ingress"][0]["from"]);
    let selectors = from.map(|peer| &peer["podSelector"]).filter(|selector| selector.is_object());
    assert_eq!(selectors.filter(|selector| matches(selector, labels)).count(), 1);
}

#[test]
fn the_ingress_and_the_monitor_name_existing_services_and_ports() {
    let rendering = rendering("helm-everything");
    let services = rendering.all("Service");
    let has_port = |service: &Value, port: &Value| {
        port.is_string() && list(&service["spec"]["ports"]).any(|known| known["name"] == *port)
    };
    for rule in list(&rendering.the("Ingress")["spec"]["rules"]) {
        for path in list(&rule["http"]["paths"]) {
            let backend = &path["backend"]["service"];
            let service = services.iter().find(|it| it["metadata"]["name"] == backend["name"]);
            assert!(has_port(service.unwrap(), &backend["port"]["name"]));
        }
    }
    let monitor = &rendering.the("ServiceMonitor")["spec"];
    let is_selected = |service: &&&Value| {
        selects(&monitor["selector"]["matchLabels"], &service["metadata"]["labels"])
    };
    let selected: Vec<&&Value> = services.iter().filter(is_selected).collect();
    let [service] = selected[..] else { panic!("exactly one service must be monitored") };
    for endpoint in list(&monitor["endpoints"]) {
        assert!(has_port(service, &endpoint["port"]));
        assert_eq!(endpoint["path"], "/metrics");
        // The alerts select this job.
        let job = json!([{ "targetLabel": "job", "replacement": "likewise" }]);
        assert_eq!(endpoint["relabelings"], job);
    }
}
