//! Pods use the user, the ports and the entry point of the image.

use std::collections::BTreeSet;

use super::pods::pods;
use super::rendering::{list, protocol, read, renderings};

/// The arguments of all instructions with this name in the Dockerfile.
fn instructions(name: &str) -> Vec<String> {
    let dockerfile = read("deploy/Dockerfile");
    let lines = dockerfile.lines().filter_map(|line| line.strip_prefix(name)?.strip_prefix(' '));
    lines.map(|rest| rest.trim().to_owned()).collect()
}

#[test]
fn pods_run_as_the_user_of_the_image() {
    let users = instructions("USER");
    let [user] = &users[..] else { panic!("one user is expected: {users:?}") };
    for rendering in renderings() {
        for pod in pods(&rendering) {
            let security = &pod["securityContext"];
            let (id, group) = (&security["runAsUser"], &security["runAsGroup"]);
            assert_eq!(format!("{id}:{group}"), *user, "{}", rendering.name);
            assert_eq!(
                &security["fsGroup"], group,
                "the group must be able to write to the volumes"
            );
        }
    }
}

#[test]
fn pods_use_the_ports_and_the_entry_point_of_the_image() {
    let exposed: BTreeSet<String> = instructions("EXPOSE")
        .iter()
        .flat_map(|ports| ports.split_whitespace())
        .map(|port| if port.contains('/') { port.to_owned() } else { format!("{port}/tcp") })
        .collect();
    assert_eq!(instructions("ENTRYPOINT"), [r#"["/likewise"]"#]);
    for rendering in renderings() {
        let node = rendering.node();
        assert!(node["command"].is_null(), "the image defines the command");
        // These two ports are closed by default, so the image does not expose them.
        let ports = list(&node["ports"])
            .filter(|port| port["name"] != "redis" && port["name"] != "monitoring");
        let ports = ports
            .map(|port| format!("{}/{}", port["containerPort"], protocol(port).to_lowercase()));
        assert_eq!(ports.collect::<BTreeSet<_>>(), exposed, "{}", rendering.name);
    }
}
