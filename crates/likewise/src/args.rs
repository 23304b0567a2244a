//! The command line as typed. [`crate::config`] validates the settings of `serve`.

use std::io::{self, IsTerminal};
use std::path::PathBuf;
use std::time::Duration;

use clap::builder::{PossibleValuesParser, TypedValueParser};
use clap::{CommandFactory, FromArgMatches, Parser, Subcommand};
use clap_complete::Shell;
use likewise_access::permission::Permission;
use likewise_cli::output::escaped;
use likewise_demo::args::DemoArgs;

use crate::config::settings::Settings;

mod guesses;
mod help;
pub mod init;

/// The version and, in a release, its commit.
pub const VERSION: &str = env!("LIKEWISE_VERSION");

const EXAMPLES: &str = "\
Examples:
  likewise init --help            Show how to set up a blog, or a site with logins
  likewise serve                  Run a node at http://127.0.0.1:8080
  likewise like hello ann         Like the post `hello` as the user `ann`
  likewise count hello            Show how many likes the post has
  likewise demo --playground      Try out a cluster of three nodes in a browser
  likewise help count             Show the help of a command, as `likewise count --help` does

Exit codes:
  0  Success
  1  The command failed, or the node refused the request
  2  Invalid arguments or settings
  3  The node can't be reached";

const TOKEN_EXAMPLE: &str = "\
Example:
  # Write the token to `web.token`, and add its hash to `tokens`
  (umask 077; likewise token like --name web --add-to tokens > web.token)
  likewise serve --tokens-file tokens
  likewise like hello ann --token-file web.token";

/// Likewise stores and counts likes, on one server or on a cluster. A like counts once, even if a client sends it
/// twice.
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
    /// Set up a node for a blog, or for a site with logins
    ///
    /// The command tries the target of the backup, writes the settings, the secrets and the lines for Caddy, and prints the
    /// remaining steps. It starts nothing, and never replaces a secret or an edited file.
    #[command(subcommand, after_help = init::EXAMPLES)]
    Init(init::InitCommand),
    /// Run a node, which is one Likewise server
    Serve(Box<ServeArgs>),
    /// The client commands.
    #[command(flatten)]
    Client(Box<likewise_args::Command>),
    /// Create the secret key that the nodes of a cluster share, or a key that signs JWTs
    Keygen(KeygenArgs),
    /// Create a token that gives a client access
    ///
    /// The command prints the token, which you give to the client. Nodes need only a line with the hash of the token, in
    /// the file that `likewise serve --tokens-file` names. --add-to writes the line there.
    #[command(after_help = TOKEN_EXAMPLE)]
    Token(TokenArgs),
    /// Run a temporary cluster on this machine, to try Likewise out
    ///
    /// The demo deletes its data when it stops.
    Demo(DemoArgs),
    /// Check the data folder of a stopped node, or rescue likes from a damaged one
    #[command(subcommand)]
    Data(DataCommand),
    /// Print a script that sets up tab completion in your shell
    Completions {
        /// The shell that you use.
        shell: Shell,
    },
}

/// `likewise data`
#[derive(Debug, Subcommand)]
pub enum DataCommand {
    /// Check a data folder for damage, and exit with code 1 if there is any
    ///
    /// The report lists the damaged files, and the data that is lost.
    Check(FolderArgs),
    /// Write a backup of the likes that are still readable in a damaged data folder
    ///
    /// The report lists the data that is lost. Use `likewise restore` to load the backup into a node.
    Salvage {
        /// The folder.
        #[command(flatten)]
        from: FolderArgs,
        /// The backup file to write, or `-` for standard output. The file must be outside the data folder
        file: PathBuf,
        /// Replace the file if it exists
        #[arg(long)]
        force: bool,
    },
}

/// The arguments that the commands of `likewise data` share.
#[derive(Debug, clap::Args)]
pub struct FolderArgs {
    /// The data folder of a stopped node. The command only reads the folder
    pub folder: PathBuf,
    /// Print the report as JSON
    #[arg(long)]
    pub json: bool,
}

/// `likewise serve`
#[derive(Debug, clap::Args)]
pub struct ServeArgs {
    /// TOML file with settings. Its keys are the names of the flags, as in `http = "127.0.0.1:8080"`. Flags and
    /// environment variables override the file
    #[arg(long, env = "LIKEWISE_CONFIG", value_name = "FILE")]
    pub config: Option<PathBuf>,
    /// Stop cleanly when standard input ends, so that a node does not outlive the process that started it
    #[arg(long, hide = true)]
    pub until_stdin_ends: bool,
    /// The same, and cut links to other nodes as standard input says; for the playground of `demo`
    #[arg(long, hide = true)]
    pub faults_from_stdin: bool,
    /// Look for a member to catch up with only for so long; for tests, whose new clusters would wait ten seconds
    #[arg(long, hide = true, env = "LIKEWISE_TEST_JOIN_TIMEOUT", value_parser = humantime::parse_duration)]
    pub test_join_timeout: Option<Duration>,
    /// Store a piece of the backup this often; for tests, which would wait twenty seconds for the lock of a killed node
    #[arg(long, hide = true, env = "LIKEWISE_TEST_BACKUP_TICK", value_parser = humantime::parse_duration)]
    pub test_backup_tick: Option<Duration>,
    /// The settings of the node.
    #[command(flatten)]
    pub settings: Settings,
}

/// `likewise keygen`
#[derive(Debug, clap::Args)]
pub struct KeygenArgs {
    /// The file to create, which only its owner can read. Without a file, the command prints the key
    pub file: Option<PathBuf>,
    /// Create a key with which your site signs the JWTs of its users. Give the same file to `likewise serve --jwks-file`
    #[arg(long)]
    pub jwt: bool,
    /// If the file already has a valid key, keep that key instead of failing
    #[arg(long, requires = "file")]
    pub keep: bool,
}

/// `likewise token`
#[derive(Debug, clap::Args)]
pub struct TokenArgs {
    /// What the token allows. `read` allows all reads. `like` is for back ends: it allows liking, unliking, and all
    /// reads except the export and the change feed. `write` allows all of that, and also deleting posts and erasing
    /// users. `admin` also allows backups and managing the cluster
    #[arg(value_name = "PERMISSION", value_parser = PossibleValuesParser::new(Permission::ALL.map(Permission::as_str)).map(named_permission))]
    pub permission: Permission,
    /// Name of the client, which the nodes show in their logs
    #[arg(long, value_name = "NAME")]
    pub name: Option<String>,
    /// The tokens file to add the token's line to. It is created if needed, and keeps its other tokens. Without this flag,
    /// the command prints the line on standard error
    #[arg(long, value_name = "FILE")]
    pub add_to: Option<PathBuf>,
}

fn named_permission(name: String) -> Permission {
    Permission::from_name(&name).expect("clap accepts only valid names")
}

impl Args {
    /// Parses the command line of this process. Invalid arguments end it with a message and exit code 2.
    #[must_use]
    pub fn from_command_line() -> Self {
        let matches = command()
            .try_get_matches()
            .unwrap_or_else(|error| guesses::with_hint(safe_to_show(error)).exit());
        Self::from_arg_matches(&matches).unwrap_or_else(|error| error.exit())
    }
}

/// An error of clap repeats the wrong argument, which may be an id that a visitor has chosen. So a terminal gets the error
/// for the same command line with escaped arguments.
fn safe_to_show(error: clap::Error) -> clap::Error {
    if !io::stderr().is_terminal() {
        return error;
    }
    let arguments = std::env::args_os().map(|argument| escaped(&argument.to_string_lossy()));
    command().try_get_matches_from(arguments).err().unwrap_or(error)
}

/// The command line, with its help.
#[must_use]
pub fn command() -> clap::Command {
    help::group_commands(Args::command().mut_subcommand("serve", help::describe_settings))
}

/// The completions of the command line for a shell.
#[must_use]
pub fn completions(shell: Shell) -> Vec<u8> {
    let mut script = Vec::new();
    clap_complete::generate(shell, &mut command(), "likewise", &mut script);
    script
}
