//! The `likewise` program: parses the command line, runs the command and returns its exit code.

use std::process::ExitCode;
use std::time::{Duration, Instant};

use likewise::args::{self, Args, Command, ServeArgs};
use likewise::banner::Banner;
use likewise::config::LogFormat;
use likewise::logging::LogQueue;
use likewise::signals::{self, Reading};
use likewise::{
    Config, Server, StartError, data, demo, hosting, init, keygen, logging, open_files, token,
    variables,
};
use likewise_cli::commands;
use likewise_cli::error::ClientError;
use likewise_cli::output::{note, print};
use likewise_node::cluster::faults::Faults;

/// How long background tasks, such as saving the members, may run after the node has stopped. Then they are
/// abandoned, because a DNS lookup can block for minutes and can't be cancelled.
const SHUTDOWN_TIMEOUT: Duration = Duration::from_millis(500);

fn main() -> ExitCode {
    logging::abort_on_panic();
    let (code, error) = match Args::from_command_line().command {
        Command::Serve(args) => match Config::load(&args.settings, args.config.as_deref()) {
            Ok(config) => match logging::start(&config) {
                Ok(log) => return serve(config, &args, &log),
                Err(error) => (1, Some(error.into())),
            },
            Err(error) => (2, Some(error.into())),
        },
        Command::Data(command) => (1, data::run(&command).err().map(Into::into)),
        Command::Completions { shell } => outcome(print(args::completions(shell))),
        Command::Client(command) => outcome(commands::run(&command)),
        Command::Init(command) => match init::run(&command) {
            Ok(()) => (0, None),
            Err(error) => (error.exit_code(), Some(error.into())),
        },
        Command::Keygen(args) => outcome(keygen::run(&args)),
        Command::Token(args) => outcome(token::run(&args)),
        Command::Demo(args) => outcome(demo::run(&args)),
    };
    let Some(error) = error else { return ExitCode::SUCCESS };
    note(&format!("error: {error}"));
    ExitCode::from(code)
}

/// The exit code of a command, and its error.
fn outcome(result: Result<(), ClientError>) -> (u8, Option<Box<dyn std::error::Error>>) {
    match result {
        Ok(()) => (0, None),
        Err(error) => (error.exit_code(), Some(error.into())),
    }
}

/// Runs a node. Its error goes through the log's queue, so that a stalled reader can't keep the process from ending.
fn serve(config: Config, args: &ServeArgs, log: &LogQueue) -> ExitCode {
    let ended = tokio::runtime::Runtime::new().map_err(Into::into).and_then(|runtime| {
        let ended = runtime.block_on(run(config, args, log));
        runtime.shutdown_timeout(SHUTDOWN_TIMEOUT);
        ended
    });
    if let Err(error) = &ended {
        log.push(format!("error: {error}\n"));
    }
    log.drain();
    if ended.is_ok() { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

async fn run(
    mut config: Config,
    args: &ServeArgs,
    log: &LogQueue,
) -> Result<(), Box<dyn std::error::Error>> {
    let started = Instant::now();
    if let (Some(cluster), Some(timeout)) = (&mut config.cluster, args.test_join_timeout) {
        cluster.join_timeout = timeout;
    }
    if let (Some(backup), Some(tick)) = (&mut config.backup, args.test_backup_tick) {
        backup.tick = tick;
    }
    tracing::debug!(?config, file = ?args.config, "effective settings");
    open_files::raise_limit(config.connections_max);
    let (reading, faults) = standard_input(args);
    let mut shutdown = Box::pin(signals::shutdown_or_end_of_input(reading)?);
    // A new node may copy an image or its backup for minutes. It has acknowledged nothing by then, so it can stop at any moment.
    let mut server = tokio::select! {
        biased;
        server = Server::bind_with(config.clone(), faults) => match server {
            Err(left @ StartError::Left) => {
                tracing::info!("{left}: stopped");
                return Ok(());
            }
            server => server?,
        },
        () = &mut shutdown => return Ok(()),
    };
    let mut warnings = server.take_warnings();
    warnings.extend(config.warnings());
    warnings.extend(hosting::backup_on_data_disk(&config));
    warnings.extend(hosting::other_port(&config));
    warnings.extend(variables::warnings(&config));
    let banner = Banner::of(&server, &config, &warnings, started.elapsed());
    match config.log_format {
        LogFormat::Human => log.push(banner.to_string()),
        LogFormat::Json => banner.log(),
    }
    server.run(shutdown).await?;
    tracing::info!("stopped");
    Ok(())
}

/// The reader of standard input and the source of injected faults, if the hidden flags ask for them.
fn standard_input(args: &ServeArgs) -> (Option<Reading>, Option<Faults>) {
    if args.faults_from_stdin {
        let (control, faults) = Faults::new();
        (Some(Box::new(move |input| control.follow(input))), Some(faults))
    } else {
        (args.until_stdin_ends.then(signals::ignore_input), None)
    }
}
