//! The lines with which Caddy passes requests to the node.

use super::origin::Origin;
use super::plan::{CADDYFILE, DASHBOARD_CADDYFILE, Form, Plan};

/// Matches each address of the dashboard.
const DASHBOARD_PATHS: &str = "/ui*";

/// A file that the operator imports into Caddy's own file.
pub(super) struct Caddyfile<'a> {
    pub(super) name: &'static str,
    plan: &'a Plan,
    /// The origin that the node has for itself, or `None` for the site's path `/likes/`.
    origin: Option<&'a Origin>,
}

impl<'a> Caddyfile<'a> {
    /// The file through which buttons reach the node.
    pub(super) const fn of_buttons(plan: &'a Plan) -> Self {
        let origin = match &plan.form {
            Form::Blog { node } => Some(node),
            Form::Logins { .. } => None,
        };
        Self { name: CADDYFILE, plan, origin }
    }

    /// The file for the dashboard of a site with logins. Its lines can't share a file with those for the site's block.
    pub(super) const fn of_dashboard(plan: &'a Plan) -> Option<Self> {
        let Form::Logins { dashboard: Some(origin) } = &plan.form else { return None };
        Some(Self { name: DASHBOARD_CADDYFILE, plan, origin: Some(origin) })
    }

    /// All files of the plan.
    pub(super) fn all(plan: &'a Plan) -> impl Iterator<Item = Self> {
        std::iter::once(Self::of_buttons(plan)).chain(Self::of_dashboard(plan))
    }

    pub(super) fn text(&self) -> String {
        let (opening, trust) = match self.origin {
            Some(origin) => (
                format!("# Import this file outside of all blocks of your Caddyfile.\n{origin} {{"),
                "\t\t# Pass on the whole X-Forwarded-For. The node decides which of its addresses to believe.\n\
                 \t\ttrusted_proxies 0.0.0.0/0 ::/0\n",
            ),
            None => (
                format!(
                    "# Import this file inside the block of your site.\nhandle_path /likes/* {{\n\
                     \t# Keep the dashboard off the site's origin, where the site's scripts could read its token.\n\
                     \trespond {DASHBOARD_PATHS} \"The dashboard has another address.\" 404"
                ),
                "",
            ),
        };
        let http = self.plan.http();
        format!(
            "{opening}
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
    pub(super) fn is_written(&self) -> bool {
        std::fs::read_to_string(self.plan.file(self.name)).is_ok_and(|found| found == self.text())
    }

    /// The warnings for a repeated run. The settings don't have the value of `--at`, and the file may have been edited.
    pub(super) fn warnings(&self) -> Vec<String> {
        let file = self.plan.file(self.name);
        let Ok(found) = std::fs::read_to_string(&file) else { return Vec::new() };
        let has = |wanted: &str| found.split([' ', '\t', '\n', ',']).any(|word| word == wanted);
        let mut addresses = vec![self.plan.http()];
        addresses.extend(self.origin.map(Origin::to_string));
        let mut warnings = Vec::new();
        for address in addresses {
            if !has(&address) {
                warnings.push(format!(
                    "warning: {file} does not have the address {address}; to use that address, edit the file"
                ));
            }
        }
        if self.origin.is_none() && !has(DASHBOARD_PATHS) {
            warnings.push(format!(
                "warning: {file} passes the dashboard on, so the site's scripts can read your token; add the line \
                 `respond {DASHBOARD_PATHS} 404` below `handle_path`, and reload Caddy"
            ));
        }
        warnings
    }
}
