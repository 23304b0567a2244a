//! The lines with which Caddy passes requests to the node.

use super::plan::{CADDYFILE, Form, Plan};

/// The file that the operator imports into Caddy's own file.
pub(super) fn text(plan: &Plan) -> String {
    let (opening, trust) = match &plan.form {
        Form::Blog { node } => (
            format!("# Import this file outside of all blocks of your Caddyfile.\n{node}"),
            "\t\t# Pass on the whole X-Forwarded-For. The node decides which of its addresses to believe.\n\
             \t\ttrusted_proxies 0.0.0.0/0 ::/0\n",
        ),
        Form::Logins => (
            "# Import this file inside the block of your site.\nredir /likes /likes/\nhandle_path /likes/*".to_owned(),
            "",
        ),
    };
    let http = plan.http();
    format!(
        "{opening} {{
\trespond /metrics 404
\treverse_proxy {http} {{
{trust}\t\ttransport http {{
\t\t\t# An overloaded node accepts few new connections. Give up early, so that no queue of old requests builds up.
\t\t\tdial_timeout 500ms
\t\t\t# Reuse connections, and close an idle connection before the node does.
\t\t\tkeepalive 60s
\t\t\tkeepalive_idle_conns_per_host 256
\t\t}}
\t}}
}}
"
    )
}

/// Whether the file exists, with exactly the lines of the plan.
pub(super) fn is_written(plan: &Plan) -> bool {
    std::fs::read_to_string(plan.file(CADDYFILE)).is_ok_and(|found| found == text(plan))
}

/// The warnings for a repeated run. The settings don't have the value of `--at`, and their port may have been edited.
pub(super) fn warnings(plan: &Plan) -> Vec<String> {
    let file = plan.file(CADDYFILE);
    let Ok(found) = std::fs::read_to_string(&file) else { return Vec::new() };
    let mut addresses = vec![plan.http()];
    if let Form::Blog { node } = &plan.form {
        addresses.push(node.to_string());
    }
    let mut warnings = Vec::new();
    for address in addresses {
        if !found.split([' ', '\t', '\n', ',']).any(|word| word == address) {
            warnings.push(format!(
                "warning: {file} does not have the address {address}; to use that address, edit the file"
            ));
        }
    }
    warnings
}
