//! The arguments of `likewise init`, as typed.

use std::path::PathBuf;

use clap::Subcommand;

pub(super) const EXAMPLES: &str = "\
Examples:
  likewise init blog https://blog.example --at https://likes.example --backup s3://backups/likes
  likewise init logins https://shop.example --backup /var/lib/likewise-backups";

/// `likewise init`
#[derive(Debug, Subcommand)]
pub enum InitCommand {
    /// Set up a blog, whose readers like posts without an account
    Blog {
        /// Address of the blog, such as `https://blog.example`. The same address with or without `www.` works too
        site: String,
        /// Address that the node gets, such as `https://likes.example`. Its name must lead to this server
        #[arg(long, value_name = "URL")]
        at: String,
        /// The places of the node.
        #[command(flatten)]
        node: InitArgs,
    },
    /// Set up a site whose users log in. The node answers at the site's path /likes/
    Logins {
        /// Address of the site, such as `https://shop.example`
        site: String,
        /// Address that only the dashboard gets, such as `https://likes.example`. Its name must lead to this server.
        /// Without it, you open the dashboard through an SSH tunnel
        #[arg(long, value_name = "URL")]
        at: Option<String>,
        /// The places of the node.
        #[command(flatten)]
        node: InitArgs,
    },
}

/// The arguments that both forms of `likewise init` share.
#[derive(Debug, clap::Args)]
pub struct InitArgs {
    /// Where the node keeps its backup: s3://bucket/prefix, or a folder. The target must not belong to another site. Without
    /// --dir, the key for S3 must be in /etc/likewise/s3.env, and a folder must be in /var/lib/likewise-backups
    #[arg(long, value_name = "TARGET")]
    pub backup: String,
    /// Port of the node, which only programs on this machine can reach
    #[arg(long, default_value_t = 8080, value_parser = clap::value_parser!(u16).range(1..))]
    pub port: u16,
    /// Write the files to this folder, for a node that you start yourself. The key for S3 then comes from the AWS_
    /// variables. By default, the files go to /etc/likewise, for the service of the Debian package
    #[arg(long, value_name = "FOLDER")]
    pub dir: Option<PathBuf>,
}
