//! A simulated node of the next release: the same code, but it also offers the next version of the protocol. Nodes of
//! both releases must negotiate a common version.

use std::process::ExitCode;
use std::time::Instant;

use likewise::args::{Args, Command};
use likewise::banner::Banner;
use likewise::{Config, Server, logging};
use likewise_cli::signals;

use super::print;

/// Runs `likewise serve` with the command line of this process.
pub(crate) fn serve() -> ExitCode {
    logging::abort_on_panic();
    let Command::Serve(args) = Args::from_command_line().command else {
        print("this program supports only the command `serve`\n");
        return ExitCode::from(2);
    };
    let mut config = Config::load(&args.settings, args.config.as_deref()).unwrap();
    config.cluster.as_mut().unwrap().versions.newest += 1;
    logging::start(&config).unwrap();
    let runtime = tokio::runtime::Runtime::new().unwrap();
    runtime.block_on(async {
        let started = Instant::now();
        let shutdown = signals::shutdown().unwrap();
        let server = Server::bind(config.clone()).await.unwrap();
        let banner = Banner::of(&server, &config, &[], started.elapsed());
        eprint!("{banner}");
        server.run(shutdown).await.unwrap();
    });
    ExitCode::SUCCESS
}
