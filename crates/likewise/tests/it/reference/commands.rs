//! The page of commands, from the definition of the command line.

use std::collections::BTreeMap;

use clap::builder::PossibleValue;
use clap::{Arg, Command};

use super::{check_page, row};

/// The options of every command that connects to a node.
const CONNECTION: [&str; 3] = ["url", "ca-file", "token-file"];

/// The page lists an option only once if at least this many commands have it with the same help.
const SHARED_MIN: usize = 5;

const OUTPUT: &str = "
## Words in the output

`likewise members --json` prints the response of `GET /v1/cluster`, which the [API reference](api.md#get-cluster) describes.

| word | meaning |
|---|---|
| `standing` | the status of a voter, which is a node listed in `--voters` |
| `resuming`, `fresh` | the voter is copying likes from other voters, after a restart (`resuming`) or because it has no usable data (`fresh`) |
| `settling` | the voter has copied the likes from other voters, and is writing them to its disk |
| `owed` | the peer may have missed some changes, so this node still has to compare likes with the peer and send the missing ones |
| `seats`, a file in the data folder | the file in which the node records the identity of each voter |
";

/// The commands that have no subcommands.
fn leaves(command: &Command) -> Vec<Command> {
    if !command.has_subcommands() {
        return vec![command.clone()];
    }
    command.get_subcommands().filter(|sub| !sub.is_hide_set()).flat_map(leaves).collect()
}

fn is_of_connection(argument: &Arg) -> bool {
    argument.get_long().is_some_and(|name| CONNECTION.contains(&name))
}

fn table<'a>(arguments: impl Iterator<Item = &'a Arg>) -> String {
    let mut rows = String::new();
    for argument in arguments.filter(|arg| !arg.is_hide_set() && arg.get_id() != "help") {
        let mut name = format!("`{argument}`");
        if let Some(variable) = argument.get_env() {
            name += &format!(", `{}`", variable.display());
        }
        let mut help = argument.get_help().unwrap().to_string();
        // The page must be the same on every machine.
        if argument.get_env().is_some_and(|variable| variable == "LIKEWISE_NAME") {
            help.replace_range(help.find("[default: ").unwrap().., "[default: the host name]");
        }
        if argument.get_action().takes_values() {
            let values = argument.get_possible_values();
            let shown = values.iter().filter(|value| !value.is_hide_set());
            let names: Vec<&str> = shown.map(PossibleValue::get_name).collect();
            if !names.is_empty() && !argument.is_hide_possible_values_set() {
                help += &format!(" [values: {}]", names.join(", "));
            }
            if let [default] = argument.get_default_values() {
                help += &format!(" [default: {}]", default.display());
            }
        }
        rows += &row(&[&name, &help]);
    }
    if rows.is_empty() {
        rows
    } else {
        format!("\n| argument, variable | meaning |\n|---|---|\n{rows}")
    }
}

/// The options that many commands share, by their table, except those of the connection.
fn shared_options(commands: &[Command]) -> BTreeMap<String, Arg> {
    let arguments = commands.iter().flat_map(Command::get_arguments);
    let mut uses: BTreeMap<String, Vec<&Arg>> = BTreeMap::new();
    for option in arguments.filter(|arg| !arg.is_positional() && !is_of_connection(arg)) {
        uses.entry(table([option].into_iter())).or_default().push(option);
    }
    uses.retain(|table, uses| !table.is_empty() && uses.len() >= SHARED_MIN);
    uses.into_iter().map(|(table, uses)| (table, uses[0].clone())).collect()
}

fn section(command: &mut Command, shared: &BTreeMap<String, Arg>) -> String {
    let usage = command.render_usage().to_string().replace("Usage: ", "");
    let name = command.get_bin_name().unwrap();
    let mut text = format!("\n## {name}\n\n```text\n{usage}\n```\n");
    if let Some(about) = command.get_long_about() {
        text += &format!("\n{about}\n");
    }
    let arguments = command.get_arguments().filter(|arg| !is_of_connection(arg));
    let (common, own): (Vec<&Arg>, Vec<&Arg>) =
        arguments.partition(|&arg| shared.contains_key(&table([arg].into_iter())));
    text += &table(own.into_iter());
    if !common.is_empty() {
        let names = common.iter().map(|arg| format!("`--{}`", arg.get_long().unwrap()));
        let names = Vec::from_iter(names).join(", ");
        text += &format!("\n[Shared options](#shared-options): {names}.\n");
    }
    if let Some(more) = command.get_after_long_help().or_else(|| command.get_after_help()) {
        text += &format!("\n```text\n{more}\n```\n");
    }
    text
}

#[test]
fn the_page_of_commands_is_up_to_date() {
    let mut program = likewise::args::command().disable_help_subcommand(true);
    program.build();
    let mut commands = leaves(&program);
    let mut page = "# Commands\n\n| command | purpose | connects |\n|---|---|---|\n".to_owned();
    for command in &commands {
        let name = command.get_bin_name().unwrap();
        let link = format!("[`{name}`](#{})", name.replace(' ', "-"));
        let connects = if command.get_arguments().any(is_of_connection) { "yes" } else { "" };
        page += &row(&[&link, &command.get_about().unwrap().to_string(), connects]);
    }
    page += &format!("\n```text\n{}\n```\n", program.get_after_help().unwrap());
    page += "\n## Shared options\n\nAll commands that connect to a node take these options:\n";
    let like = program.find_subcommand("like").unwrap();
    page += &table(like.get_arguments().filter(|arg| is_of_connection(arg)));
    let shared = shared_options(&commands);
    page += "\nA command takes one of the following options if its section names it as a shared option:\n";
    page += &table(shared.values());
    page.extend(commands.iter_mut().map(|command| section(command, &shared)));
    check_page("commands", &(page + OUTPUT));
}
