//! Parsing does not depend on how the input is split, and errors are those of Redis.

use super::*;

fn read(bytes: &[u8], bounds: Bounds) -> Result<Vec<Vec<Vec<u8>>>, ProtocolError> {
    read_in_pieces(bytes, bytes.len().max(1), bounds)
}

/// Parses all commands in `bytes`, which arrive in pieces and are removed from the buffer as soon as possible.
fn read_in_pieces(
    bytes: &[u8],
    piece: usize,
    bounds: Bounds,
) -> Result<Vec<Vec<Vec<u8>>>, ProtocolError> {
    let (mut requests, mut buffer, mut commands) = (Requests::default(), Vec::new(), Vec::new());
    for piece in bytes.chunks(piece) {
        buffer.extend_from_slice(piece);
        while requests.advance(&buffer, bounds)? {
            let arguments = requests.arguments(&buffer);
            commands.push(arguments.from(0).map(<[u8]>::to_vec).collect());
        }
        buffer.drain(..requests.forget());
    }
    Ok(commands)
}

fn texts(commands: &[Vec<Vec<u8>>]) -> Vec<String> {
    let text = |command: &Vec<Vec<u8>>| {
        let texts = command.iter().map(|bytes| String::from_utf8_lossy(bytes).into_owned());
        texts.collect::<Vec<_>>().join("|")
    };
    commands.iter().map(text).collect()
}

#[test]
fn commands_do_not_depend_on_how_the_input_is_split() {
    let bytes = b"*3\r\n$4\r\nSADD\r\n$1\r\np\r\n$3\r\nann\r\n*0\r\n*-1\r\nPING\r\n\r\n  SADD p \"a b\\x21\\n\" 'it\\'s'\nECHO a\"b c\"\n\
                  *2\r\n$4\r\nECHO\r\n$0\r\n\r\n*1\r\n$4\r\nPI\r\n\r\n";
    let expected = ["SADD|p|ann", "PING", "SADD|p|a b!\n|it's", "ECHO|ab c", "ECHO|", "PI\r\n"];
    for piece in 1..=bytes.len() {
        let commands = read_in_pieces(bytes, piece, Bounds::AUTHENTICATED).unwrap();
        assert_eq!(texts(&commands), expected, "pieces of {piece}");
    }
}

#[test]
fn protocol_errors_are_those_of_redis() {
    for (bytes, what) in [
        (&b"*x\r\n"[..], "invalid multibulk length"),
        (b"*1048577\r\n", "invalid multibulk length"),
        (b"*1\r\n:1\r\n", "expected '$', got ':'"),
        (b"*1\r\n$x\r\n", "invalid bulk length"),
        (b"*1\r\n$-1\r\n", "invalid bulk length"),
        (b"*1\r\n$1048577\r\n", "invalid bulk length"),
        (b"*1\r\n$+1\r\n", "invalid bulk length"),
        (b"*1\r\n$01\r\n", "invalid bulk length"),
        (b"SADD \"p\n", "unbalanced quotes in request"),
        (b"SADD \"p\"q\n", "unbalanced quotes in request"),
    ] {
        let error = read(bytes, Bounds::AUTHENTICATED).unwrap_err();
        assert_eq!(error, ProtocolError(what.to_owned()), "{}", bytes.escape_ascii());
    }
    let long = [b'a'; LINE_BYTES_MAX];
    assert_eq!(read(&long, Bounds::AUTHENTICATED).unwrap_err().0, "too big inline request");
    let long = [&b"*"[..], &[b'1'; LINE_BYTES_MAX]].concat();
    assert_eq!(read(&long, Bounds::AUTHENTICATED).unwrap_err().0, "too big mbulk count string");
    let long = [&b"*1\r\n$"[..], &[b'1'; LINE_BYTES_MAX]].concat();
    assert_eq!(read(&long, Bounds::AUTHENTICATED).unwrap_err().0, "too big bulk count string");
}

#[test]
fn the_length_of_a_command_is_limited() {
    let mut bytes = b"*100\r\n".to_vec();
    for _ in 0..20 {
        bytes.extend_from_slice(b"$1000000\r\n");
        bytes.resize(bytes.len() + 1_000_000, b'x');
        bytes.extend_from_slice(b"\r\n");
    }
    assert_eq!(read(&bytes, Bounds::AUTHENTICATED).unwrap_err().0, "too big command");
}

#[test]
fn unauthenticated_clients_have_lower_limits() {
    let error = |bytes: &[u8]| read(bytes, Bounds::UNAUTHENTICATED).unwrap_err().0;
    assert_eq!(error(b"*11\r\n"), "unauthenticated multibulk length");
    assert_eq!(error(b"*1\r\n$16385\r\n"), "unauthenticated bulk length");
    assert_eq!(error(b"*1\r\n$1048577\r\n"), "invalid bulk length");
    assert_eq!(read(b"*1\r\n$4\r\nPING\r\n", Bounds::UNAUTHENTICATED).unwrap().len(), 1);
}
