//! The layout of the help: the commands in groups, and a summary of `serve` that fits one screen.

use clap::builder::StyledStr;
use clap::{Arg, Command};

use crate::config::settings::{HEADINGS, Settings};

/// The headings of `likewise --help`, each with its commands. A test checks that no command is missing.
const COMMAND_GROUPS: [(&str, &[&str]); 8] = [
    ("Set up", &["init", "token", "keygen", "completions"]),
    ("Run Likewise", &["serve", "demo"]),
    ("Monitor", &["check", "health", "top", "bench"]),
    ("Write likes", &["like", "unlike", "delete", "erase", "remove", "merge"]),
    ("Read likes", &["count", "users", "likes", "received", "total", "history", "watch"]),
    ("Exchange data with other systems", &["import", "export", "changes", "mirror"]),
    ("Back up and recover", &["backup", "restore", "undo", "data"]),
    ("Manage a cluster", &["members", "leave", "forget", "shard"]),
];

/// The headings of `likewise serve -h`, each with its flags. The summary shows the first sentence of each flag's help.
const COMMON_SETTINGS: [(&str, &[&str]); 2] = [
    ("Common settings", &["http", "data", "backup", "tokens-file", "memory-max", "log", "config"]),
    ("Settings for a cluster", &["name", "cluster", "join", "cluster-key-file", "voters", "zone"]),
];

const SERVE_EXAMPLES: &str = "\
Examples:
  # One node with tokens from `likewise token`; at the first start, claim with today's date
  likewise serve --http 10.0.0.1:8080 --data /var/lib/likewise --tokens-file tokens \\
    --backup s3://backups/likes --backup-claim 2026-03-01

  # One of three nodes; on the other two machines, change --name, --http, --cluster and --backup
  likewise serve --name likes-1 --http 10.0.0.1:8080 --data /var/lib/likewise --tokens-file tokens \\
    --cluster 10.0.0.1:9293 --join 10.0.0.1:9293,10.0.0.2:9293,10.0.0.3:9293 \\
    --cluster-key-file cluster.key --voters likes-1,likes-2,likes-3 --backup s3://backups/likes-1";

const SERVE_MORE: &str = "\
`likewise init` writes the settings for a blog, or for a site with logins.
`likewise serve --help` explains all settings, including TLS, Redis clients and browsers.
Each setting is also an environment variable: --memory-max is LIKEWISE_MEMORY_MAX.";

/// Replaces the list of commands in the program's help with one list for each task.
///
/// Clap has only one heading for all commands, so the lists become a part of the template. Hiding the commands instead
/// would also remove them from the manual pages.
pub(super) fn group_commands(program: Command) -> Command {
    let mut template = "{about-with-newline}\n{usage-heading} {usage}\n\n".to_owned();
    for (heading, names) in COMMAND_GROUPS {
        let commands = names.iter().map(|&name| {
            let command = program.find_subcommand(name).expect("the groups name existing commands");
            Command::new(name).about(command.get_about().cloned().unwrap_or_default())
        });
        let list =
            render(Command::new("group").subcommand_help_heading(heading).subcommands(commands));
        template += &format!("{}\n", list.ansi());
    }
    let header = *program.get_styles().get_header();
    template += &format!("{header}Options:{header:#}\n{{options}}{{after-help}}");
    program.help_template(template)
}

/// Makes `--help` show all settings of `serve` with their actual defaults, and `-h` only a summary.
pub(super) fn describe_settings(serve: Command) -> Command {
    let defaults = Settings::defaults().table();
    let summary = summary(&serve, &defaults);
    let mut heading = None;
    let serve = serve.mut_args(|arg| {
        let Some(long) = arg.get_long() else { return arg };
        heading = HEADINGS.iter().find(|(first, _)| *first == long).or(heading);
        let has_default = defaults.contains_key(long);
        let help = with_default(&help_of(&arg), defaults.get(long));
        let arg = if has_default { arg.hide_env_values(true) } else { arg };
        // For a flag that `-h` hides, the manual page shows only the long help.
        let arg = arg.hide_short_help(true).long_help(&help).help(help);
        arg.help_heading(heading.map(|(_, heading)| *heading))
    });
    serve
        .after_help(format!("{}\n{SERVE_EXAMPLES}\n\n{SERVE_MORE}", summary.ansi()))
        .after_long_help(SERVE_EXAMPLES)
}

/// The common settings, one to a line. They are copies of the real flags, because clap can't show the variable of a
/// flag in `--help` and leave it out of `-h`.
fn summary(serve: &Command, defaults: &toml::Table) -> StyledStr {
    let mut summary = Command::new("summary");
    for (heading, names) in COMMON_SETTINGS {
        for &name in names {
            let arg = serve.get_arguments().find(|arg| arg.get_long() == Some(name));
            let arg = arg.expect("the summary names existing flags");
            let help = help_of(arg);
            let first_sentence = help.split_once(". ").map_or(help.as_str(), |(first, _)| first);
            let line = Arg::new(name)
                .long(name)
                .value_names(arg.get_value_names().unwrap_or_default())
                .help(with_default(first_sentence, defaults.get(name)))
                .help_heading(heading);
            summary = summary.arg(line);
        }
    }
    render(summary)
}

fn help_of(arg: &Arg) -> String {
    arg.get_help().map(ToString::to_string).unwrap_or_default()
}

fn with_default(help: &str, default: Option<&toml::Value>) -> String {
    match default {
        None => help.to_owned(),
        Some(toml::Value::String(text)) => format!("{help} [default: {text}]"),
        Some(value) => format!("{help} [default: {value}]"),
    }
}

/// Lets clap align, wrap and style the commands or the flags of `list`.
fn render(list: Command) -> StyledStr {
    list.disable_help_flag(true)
        .disable_help_subcommand(true)
        .help_template("{all-args}")
        .render_help()
}
