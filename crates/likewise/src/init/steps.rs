//! The steps that remain for the operator. Each command stands alone on its line, so that it can be copied.

use super::plan::{ADMIN_TOKEN, CADDYFILE, DASHBOARD_CADDYFILE, Form, Plan, SETTINGS, WEB_TOKEN};
use super::quoting::{for_caddy, for_shell};

/// The steps, which name the files with secrets, and never show a secret.
pub(super) fn text(plan: &Plan) -> String {
    let steps = [start(plan), proxy(plan), save(plan), check(plan), dashboard(plan)];
    let numbered = (1..).zip(steps).map(|(number, step)| format!("{number}. {step}\n"));
    Vec::from_iter(numbered).join("\n")
}

fn start(plan: &Plan) -> String {
    if plan.service.is_some() {
        return "Start the node:\n     systemctl enable likewise && systemctl restart likewise"
            .to_owned();
    }
    let condition =
        if plan.backup_folder().is_some() { "" } else { ", with the same AWS_ variables" };
    let settings = for_shell(&plan.file(SETTINGS));
    format!("Start the node{condition}:\n     likewise serve --config {settings}")
}

fn proxy(plan: &Plan) -> String {
    let import = |name| format!("     import {}\n   ", for_caddy(&plan.file(name)));
    let at_end =
        |name| format!("Add this line to the end of /etc/caddy/Caddyfile:\n{}", import(name));
    let edits = match &plan.form {
        Form::Blog { .. } => at_end(CADDYFILE),
        Form::Logins { dashboard } => format!(
            "In /etc/caddy/Caddyfile, add this line inside the block of your site:\n{}\
             If that block has `try_files` or `rewrite`, they must be inside a `handle`.\n   {}",
            import(CADDYFILE),
            if dashboard.is_some() { at_end(DASHBOARD_CADDYFILE) } else { String::new() }
        ),
    };
    format!("{edits}Then reload Caddy:\n     systemctl reload caddy")
}

fn save(plan: &Plan) -> String {
    let files = if plan.service.is_some() {
        "-C /etc likewise".to_owned()
    } else {
        // The folder may also have the likes.
        let names = plan.file_names().join(" ");
        format!("-C {} {names}", for_shell(&plan.folder))
    };
    format!(
        "The backup has neither the settings nor the secrets. Pack them, and copy the archive to another machine:\n     \
         (umask 077 && tar -czf ~/likewise-settings.tar.gz {files})"
    )
}

fn check(plan: &Plan) -> String {
    let token = for_shell(&plan.file(ADMIN_TOKEN));
    format!(
        "Check the node:\n     likewise check --url http://{} --token-file {token}",
        plan.http()
    )
}

fn dashboard(plan: &Plan) -> String {
    let open = "dashboard, which shows the lines for your pages:";
    let opening = match &plan.form {
        Form::Blog { node: origin } | Form::Logins { dashboard: Some(origin) } => {
            format!("Open the {open}\n     {origin}/")
        }
        Form::Logins { dashboard: None } => format!(
            "On your own computer, open a tunnel to this server, with your usual login for SSH:\n     \
             ssh -N -L {port}:{http} {host}\n   \
             While that command runs, open the {open}\n     http://{http}/",
            port = plan.port,
            http = plan.http(),
            host = plan.site.host()
        ),
    };
    let signing = match &plan.form {
        Form::Blog { .. } => String::new(),
        Form::Logins { .. } => format!(
            "\n   The file {} has the key with which your site signs the JWTs of its users.\n   \
             Other users can't read that file, so give the user of your site a copy.\n   \
             A JWT needs the claims \"iss\": \"{}\" and \"aud\": \"likes\",\n   \
             and \"posts\" with the ids of the posts that its user may like.\n   \
             Give a guest such a JWT without \"sub\", as {{\"token\": null, \"guest\": JWT}}. That JWT shows only counts.\n   \
             The file {} has the token with which your back end deletes posts and erases users.",
            plan.file(plan.key_name()),
            plan.site,
            plan.file(WEB_TOKEN)
        ),
    };
    format!(
        "{opening}\n   The file {} has the token for its login.{signing}",
        plan.file(ADMIN_TOKEN)
    )
}
