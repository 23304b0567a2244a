//! The tools on which the number of instructions depends.

use std::process::Command;

/// The programs that count, for the message that says how to install them.
pub(crate) const TOOLS: &str = "strace and valgrind with `apt-get install strace valgrind`";

/// The versions of the compiler, of the C library (for its allocator and `memcpy`) and of valgrind, and the
/// architecture.
pub(crate) fn here() -> Result<String, String> {
    let rustc = first_line("rustc", "--version", "the Rust toolchain")?;
    let libc = first_line("getconf", "GNU_LIBC_VERSION", "the GNU C library")?;
    let valgrind = first_line("valgrind", "--version", TOOLS)?;
    Ok(format!("{rustc}, {libc}, {valgrind}, {}", std::env::consts::ARCH))
}

fn first_line(program: &str, argument: &str, wanted: &str) -> Result<String, String> {
    let output = Command::new(program).arg(argument).output();
    let output =
        output.map_err(|error| format!("can't run {program}: {error}: install {wanted}"))?;
    let text = String::from_utf8_lossy(&output.stdout);
    Ok(text.lines().next().unwrap_or_default().to_owned())
}
