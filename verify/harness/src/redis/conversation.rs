//! Compares the replies of a node, and of Redis, with those in `conversation.txt`.

use super::Client;

/// The lines are `> COMMAND` and `< REPLY`. If the reply of a node differs, `<` marks the reply of Redis, and `=` that
/// of the node. A reply is compared up to its first `…`.
const CONVERSATION: &str = include_str!("conversation.txt");

/// Sends all commands to a server and checks the replies. `mark` starts the replies of this server, if they differ.
pub fn check_replies(mut client: Client, mark: char) {
    let mut lines = CONVERSATION.lines().enumerate().peekable();
    let mut commands = 0;
    while let Some((number, line)) = lines.next() {
        let Some(command) = line.strip_prefix("> ") else {
            assert!(line.is_empty() || line.starts_with('#'), "line {}: {line}", number + 1);
            continue;
        };
        let mut expected = None;
        while let Some((_, reply)) = lines.next_if(|(_, line)| line.starts_with(['<', '='])) {
            if expected.is_none() || reply.starts_with(mark) {
                expected = Some(&reply[2..]);
            }
        }
        let expected = expected.expect("the command has no reply");
        let arguments: Vec<&str> = command.split(' ').map(|word| word.trim_matches('"')).collect();
        let reply = client.ask(&arguments).to_string();
        let is_expected = match expected.split_once('…') {
            Some((beginning, _)) => reply.starts_with(beginning),
            None => reply == expected,
        };
        assert!(
            is_expected,
            "line {}: {command}\n expected {expected}\n found {reply}",
            number + 1
        );
        commands += 1;
    }
    assert!(commands > 80, "{commands} commands");
}
