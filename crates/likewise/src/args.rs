//! The command line as typed. [`crate::config`] validates the settings of `serve`.

use std::path::PathBuf;

use clap::builder::{PossibleValuesParser, TypedValueParser};
use clap::{CommandFactory, FromArgMatches, Parser, Subcommand};
use clap_complete::Shell;
use likewise_access::permission::Permission;
use likewise_demo::args::DemoArgs;

use crate::config::settings::{HEADINGS, Settings};

/// The version and, in a release, its commit.
pub const VERSION: &str = env!("LIKEWISE_VERSION");

const EXAMPLES: &str = "\
Examples:
  likewise serve                  Run a node at http://127.0.0.1:8080
  likewise like hello ann         Like the post `hello` as the user `ann`
  likewise count hello            Show how many likes it has
  likewise demo --playground      Try out a cluster of three nodes in a browser

Exit codes:
  0  Success
  1  The command failed, or the node refused the request
  2  Invalid arguments or settings
  3  The node can't be reached";

/// A distributed likes service without a leader. Each like counts once, on every node, even if it is sent twice.
#[derive(Debug, Parser)]
#[command(name = "likewise", version, long_version = VERSION, after_help = EXAMPLES)]
pub struct Args {
    /// The command to run.
    #[command(subcommand)]
    pub command: Command,
}

/// The commands.
#[derive(Debug, Subcommand)]
pub enum Command {
    /// Run a node
    Serve(Box<ServeArgs>),
    /// The client commands.
    #[command(flatten)]
    Client(Box<likewise_cli::args::Command>),
    /// Create the secret key of a cluster
    Keygen(KeygenArgs),
    /// Create a client token; prints the token, and on standard error its line for the tokens file
    Token(TokenArgs),
    /// Run a cluster on this machine to try it out; its data is deleted at the end
    Demo(DemoArgs),
    /// Check the data folder of a stopped node, or save what is readable in it
    #[command(subcommand)]
    Data(DataCommand),
    /// Print the completions of this command line for a shell
    Completions {
        /// The shell.
        shell: Shell,
    },
}

/// `likewise data`
#[derive(Debug, Subcommand)]
pub enum DataCommand {
    /// Read the whole folder, and report what is damaged and what is lost; the exit code is 1 if anything is
    Check(FolderArgs),
    /// Write a backup of all that is readable, and report what is lost
    Salvage {
        /// The folder.
        #[command(flatten)]
        from: FolderArgs,
        /// The backup to write, outside the folder; - for standard output
        file: PathBuf,
        /// Replace the file if it exists
        #[arg(long)]
        force: bool,
    },
}

/// The arguments that the commands of `likewise data` share.
#[derive(Debug, clap::Args)]
pub struct FolderArgs {
    /// The data folder, which is never changed
    pub folder: PathBuf,
    /// Print the report as JSON
    #[arg(long)]
    pub json: bool,
}

/// `likewise serve`
#[derive(Debug, clap::Args)]
pub struct ServeArgs {
    /// TOML file with settings, named like the flags below; flags and variables override it
    #[arg(long, env = "LIKEWISE_CONFIG", value_name = "FILE")]
    pub config: Option<PathBuf>,
    /// Stop cleanly when standard input ends, so that a node does not outlive the process that started it
    #[arg(long, hide = true)]
    pub until_stdin_ends: bool,
    /// The same, and cut links to other nodes as standard input says; for the playground of `demo`
    #[arg(long, hide = true)]
    pub faults_from_stdin: bool,
    /// The settings of the node.
    #[command(flatten)]
    pub settings: Settings,
}

/// `likewise keygen`
#[derive(Debug, clap::Args)]
pub struct KeygenArgs {
    /// The file to create, readable by its owner only; prints the key unless given
    pub file: Option<PathBuf>,
    /// Succeed without a change if the file already has a valid key
    #[arg(long, requires = "file")]
    pub keep: bool,
}

/// `likewise token`
#[derive(Debug, clap::Args)]
pub struct TokenArgs {
    /// What the token allows. like, for back ends, is write without deleting and exporting; write includes read; admin
    /// includes all
    #[arg(value_name = "PERMISSION", value_parser = PossibleValuesParser::new(Permission::ALL.map(Permission::as_str)).map(named_permission))]
    pub permission: Permission,
    /// Name of the client in logs
    #[arg(long, value_name = "NAME")]
    pub name: Option<String>,
}

fn named_permission(name: String) -> Permission {
    Permission::from_name(&name).expect("clap accepts only valid names")
}

impl Args {
    /// Parses the command line of this process. Invalid arguments end it with a message and exit code 2.
    #[must_use]
    pub fn from_command_line() -> Self {
        let matches = command().get_matches();
        Self::from_arg_matches(&matches).unwrap_or_else(|error| error.exit())
    }
}

/// The command line. The help of `serve` shows the actual defaults of the settings.
#[must_use]
pub fn command() -> clap::Command {
    let defaults = Settings::defaults().table();
    Args::command().mut_subcommand("serve", |serve| {
        let mut heading = None;
        serve.mut_args(|arg| {
            let Some(long) = arg.get_long().map(str::to_owned) else { return arg };
            heading = HEADINGS.iter().find(|(first, _)| *first == long).or(heading);
            let arg = arg.help_heading(heading.map(|(_, heading)| *heading));
            let Some(value) = defaults.get(&long) else { return arg };
            let value = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
            let help = arg.get_help().map(ToString::to_string).unwrap_or_default();
            arg.help(format!("{help} [default: {value}]")).hide_env_values(true)
        })
    })
}

/// The completions of the command line for a shell.
#[must_use]
pub fn completions(shell: Shell) -> Vec<u8> {
    let mut script = Vec::new();
    clap_complete::generate(shell, &mut command(), "likewise", &mut script);
    script
}
