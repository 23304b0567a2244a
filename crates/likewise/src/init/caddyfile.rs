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

/// A warning for a repeated run. The settings don't have the value of `--at`, so only this file shows that it has changed.
pub(super) fn warning(plan: &Plan) -> Option<String> {
    let Form::Blog { node } = &plan.form else { return None };
    let file = plan.file(CADDYFILE);
    let found = std::fs::read_to_string(&file).unwrap_or_default();
    let address = node.to_string();
    let has_address = found.split([' ', '\t', '\n', ',']).any(|word| word == address);
    (!has_address).then(|| {
        format!(
            "warning: {file} does not have the address {node}; to use that address, edit the file"
        )
    })
}
