//! The help of the command line: its groups, its size, and its hints for guessed commands.

use likewise_harness::binary;

/// Runs the binary as in a terminal with 100 columns, and returns the help.
fn help(arguments: &[&str]) -> String {
    let output = binary::command().args(arguments).env("COLUMNS", "100").output().unwrap();
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).unwrap()
}

#[test]
fn each_command_is_in_exactly_one_group() {
    let program = likewise::args::command();
    let mut expected: Vec<&str> = program.get_subcommands().map(clap::Command::get_name).collect();
    expected.sort_unstable();
    for flag in ["-h", "--help"] {
        let help = help(&[flag]);
        let (groups, _) = help.split_once("\nOptions:\n").unwrap();
        assert!(groups.contains("\nRun Likewise:\n  serve "), "{help}");
        let entries = groups.lines().filter_map(|line| line.strip_prefix("  "));
        // The further lines of a long description begin with more spaces.
        let first_lines = entries.filter(|entry| !entry.starts_with(' '));
        let mut listed: Vec<&str> =
            first_lines.filter_map(|entry| entry.split(' ').next()).collect();
        listed.sort_unstable();
        assert_eq!(listed, expected, "update COMMAND_GROUPS in src/args/help.rs");
    }
}

#[test]
fn the_help_begins_with_one_site_and_ends_with_clusters() {
    let help = help(&["--help"]);
    let (commands, _) = help.split_once("\n\nOptions:\n").unwrap();
    let groups: Vec<&str> = commands.split("\n\n").skip(2).collect();
    assert!(groups[0].starts_with("Set up:\n  init "), "{help}");
    assert!(groups[1].starts_with("Run Likewise:\n  serve "), "{help}");
    for command in ["members", "leave", "forget", "shard"] {
        assert!(groups.last().unwrap().contains(&format!("\n  {command} ")), "{command}: {help}");
    }
}

/// Runs the binary with arguments that it must refuse, and returns the error.
fn refusal(arguments: &[&str]) -> String {
    let output = binary::command().args(arguments).output().unwrap();
    assert!(output.status.code() == Some(2) && output.stdout.is_empty(), "{output:?}");
    String::from_utf8(output.stderr).unwrap()
}

#[test]
fn a_common_guess_leads_to_the_right_command() {
    for (guess, advice) in [
        ("start", "`likewise serve`"),
        ("server", "`likewise serve`"),
        ("setup", "`likewise init`"),
        ("status", "`likewise check`"),
        ("version", "`likewise --version`"),
        ("restart", "`systemctl restart likewise`"),
    ] {
        for arguments in [&[guess][..], &[guess, "--help"], &["help", guess]] {
            let error = refusal(arguments);
            assert!(error.contains(advice) && !error.contains("similar"), "{error}");
        }
    }
}

#[test]
fn other_mistakes_get_no_hint_for_a_guess() {
    let misspelled = refusal(&["exprot"]);
    assert!(misspelled.contains("similar") && misspelled.contains("'export'"), "{misspelled}");
    let nested = refusal(&["shard", "start"]);
    assert!(!nested.contains("likewise serve"), "{nested}");
}

#[test]
fn the_short_help_of_serve_fits_one_screen() {
    let help = help(&["serve", "-h"]);
    assert!(help.lines().count() <= 40, "{help}");
    assert!(help.lines().all(|line| line.chars().count() <= 100), "{help}");
    for expected in ["--http <ADDRESS>", "[default: 127.0.0.1:8080]", "Examples:", "serve --help"] {
        assert!(help.contains(expected), "{expected}: {help}");
    }
    assert!(help.contains("--backup <TARGET>"), "{help}");
}

#[test]
fn the_long_help_of_serve_has_every_setting() {
    let help = help(&["serve", "--help"]);
    let mut program = likewise::args::command();
    program.build();
    let serve = program.find_subcommand("serve").unwrap();
    for setting in serve.get_arguments().filter(|arg| !arg.is_hide_set()) {
        assert!(help.contains(&format!(" {setting}\n")), "{setting}: {help}");
    }
}

#[test]
fn the_examples_of_serve_have_valid_settings_and_a_backup() {
    let help = help(&["serve", "-h"]).replace("\\\n", "");
    let examples = help.lines().filter(|line| line.starts_with("  likewise serve "));
    let examples: Vec<&str> = examples.collect();
    assert_eq!(examples.len(), 2, "{help}");
    for example in examples {
        let matches = likewise::args::command().try_get_matches_from(example.split_whitespace());
        let matches = matches.unwrap();
        let serve = matches.subcommand_matches("serve").unwrap();
        let settings = clap::FromArgMatches::from_arg_matches(serve).unwrap();
        assert!(likewise::Config::new(settings).unwrap().backup.is_some(), "{example}");
    }
}
