//! JSON: one object a line, or an array of objects, or objects over several lines.
//!
//! Each path of keys, such as `subject.uri`, is a column. Numbers stay text, so that no digit is lost.

use std::borrow::Cow;
use std::collections::{HashMap, HashSet};
use std::fmt;
use std::io::{self, BufRead};

use serde::de::{Deserializer, Error, IgnoredAny, MapAccess, Visitor};
use serde_json::Result as Parsed;
use serde_json::value::RawValue;

use crate::cells::row::{COLUMNS_MAX, Form, Row};
use crate::doubt::jq;
use crate::fault::Fault;
use crate::source::{Line, ROW_BYTES_MAX, Text};

/// The longest path of a column, in bytes. Longer ones are ignored, which also bounds the nesting.
const PATH_BYTES_MAX: usize = 255;

/// Most objects have fewer bytes.
const OBJECT_BYTES_USUAL: usize = 512;

/// Reads objects.
#[derive(Default)]
pub(crate) struct Objects {
    /// The paths, in the order in which they first appear.
    pub(crate) names: Vec<String>,
    pub(crate) blank_lines: u64,
    columns: HashMap<String, usize>,
    /// The column that the next value probably has, because most objects have the same keys.
    expected: usize,
    path: String,
    /// For [`Self::read_value`]: the bytes of an object, how many were read, and how many arrays are open.
    object: Vec<u8>,
    items: u64,
    depth: u64,
}

impl Objects {
    /// Reads the next line that is not blank. An invalid line does not affect the others. Returns `false` at the end.
    pub(crate) fn read_line(&mut self, text: &mut Text, row: &mut Row) -> Result<bool, Fault> {
        row.clear();
        let read = loop {
            match text.line()? {
                None => return Ok(false),
                Some(Line::TooLong) => break Err(too_long()),
                // Joined files have several marks. Some programs end each line but the last with a comma.
                Some(Line::Whole(line)) => match line.trim_start_matches('\u{feff}').trim_ascii() {
                    "" => self.blank_lines += 1,
                    line => break self.fill(line.strip_suffix(',').unwrap_or(line), row),
                },
            }
        };
        // serde_json counts lines within this line, which would confuse readers.
        row.problem = read.err().map(|why| why.replace(" at line 1 column ", " at column "));
        row.number = text.number;
        Ok(true)
    }

    /// Reads the next object in an array, or after the last one. Returns `false` at the end.
    pub(crate) fn read_value(&mut self, text: &mut Text, row: &mut Row) -> Result<bool, Fault> {
        row.clear();
        row.number = self.items + 1;
        let number = row.number;
        let invalid = |problem| Fault(format!("item {number} is invalid: {problem}"));
        loop {
            match text.input.fill_buf()?.first() {
                None if self.depth == 0 => return Ok(false),
                None => return Err(INCOMPLETE.into()),
                Some(b'[') => self.depth += 1,
                Some(b']') => self.depth = self.depth.saturating_sub(1),
                Some(b',' | b' ' | b'\t' | b'\r' | b'\n') => {}
                Some(b'{') => break,
                Some(_) => return Err(invalid("it is not an object".to_owned())),
            }
            text.input.consume(1);
        }
        let mut object = std::mem::take(&mut self.object);
        match take_object(&mut text.input, &mut object)? {
            Ok(()) => {}
            Err(error) if !error.is_eof() => return Err(invalid(error.to_string())),
            Err(_) if object.len() > ROW_BYTES_MAX => return Err(invalid(too_long())),
            Err(_) => return Err(INCOMPLETE.into()),
        }
        self.items += 1;
        match self.fill(text.checked(&object, "item", row.number)?, row) {
            Err(problem) if problem == EMPTY => row.problem = Some(problem),
            // The end of a broken object is uncertain, and so is the beginning of the next one.
            Err(problem) => return Err(invalid(problem)),
            Ok(()) => {}
        }
        self.object = object;
        Ok(true)
    }

    /// Fills a row with an object.
    fn fill(&mut self, json: &str, row: &mut Row) -> Result<(), String> {
        if json.starts_with('[') {
            return Err("expected a JSON object, found an array".to_owned());
        }
        self.expected = 0;
        self.path.clear();
        self.add_object(json, row).map_err(|error| error.to_string())?;
        if row.len() == 0 { Err(EMPTY.to_owned()) } else { Ok(()) }
    }

    fn add_object(&mut self, json: &str, row: &mut Row) -> Parsed<()> {
        let mut parser = serde_json::Deserializer::from_str(json);
        parser.deserialize_map(Members { objects: self, row })?;
        parser.end()
    }

    /// `is_value` says that the member stands for its whole object.
    fn add_member(&mut self, key: &str, json: &str, is_value: bool, row: &mut Row) -> Parsed<()> {
        let parent = self.path.len();
        let is_wrapper = parent > 0 && is_value;
        if !is_wrapper {
            self.path.extend([if parent > 0 { "." } else { "" }, key]);
        }
        let (form, text) = match json.as_bytes()[0] {
            b'{' => {
                // A wrapper within a wrapper adds nothing to the path, so its own length has to bound the nesting.
                let length = if is_wrapper { json.len() } else { self.path.len() };
                if length < PATH_BYTES_MAX && !self.path.is_empty() {
                    self.add_object(json, row)?;
                }
                self.path.truncate(parent);
                return Ok(());
            }
            b'"' => (Form::Quoted, string(json)?),
            b'[' => (Form::List, json.into()),
            b'n' => (Form::Null, "".into()),
            b't' | b'f' => (Form::Flag, json.into()),
            _ => (Form::Number, json.into()),
        };
        if let Some(column) = self.column(parent > 0) {
            row.append(&text);
            row.finish(column, form);
        }
        self.path.truncate(parent);
        Ok(())
    }

    /// The column of the present path, unless there are too many.
    fn column(&mut self, is_nested: bool) -> Option<usize> {
        // An object whose keys are ids must leave room for the keys at the top.
        let room = if is_nested { COLUMNS_MAX / 2 } else { COLUMNS_MAX };
        let column = if self.names.get(self.expected) == Some(&self.path) {
            self.expected
        } else if let Some(&column) = self.columns.get(&self.path) {
            column
        } else if self.names.len() < room && self.path.len() <= PATH_BYTES_MAX {
            self.columns.insert(self.path.clone(), self.names.len());
            self.names.push(self.path.clone());
            self.names.len() - 1
        } else {
            return None;
        };
        self.expected = column + 1;
        Some(column)
    }
}

const EMPTY: &str = "it is empty";
const INCOMPLETE: &str = "its JSON has no end, so the file is incomplete; export it again";

/// The key of an object that holds rows under their ids, as an export of Firebase does. It is empty if that object is the
/// whole file. Such rows show as columns like `likes.a1.post` and `likes.a2.post`, which differ only in the id.
pub(crate) fn key_of_rows(columns: &[String]) -> Option<&str> {
    let mut seen = HashSet::new();
    columns.iter().find_map(|column| {
        let (row, field) = column.rsplit_once('.')?;
        let key = row.rsplit_once('.').map_or("", |(key, _id)| key);
        (!seen.insert((key, field))).then_some(key)
    })
}

fn too_long() -> String {
    format!("it is longer than {ROW_BYTES_MAX} bytes; {}", jq("KEY"))
}

/// The text of a valid JSON string.
fn string(json: &str) -> Parsed<Cow<'_, str>> {
    match json.bytes().any(|byte| byte == b'\\') {
        true => serde_json::from_str(json).map(Cow::Owned),
        false => Ok(json[1..json.len() - 1].into()),
    }
}

/// Moves the object at the front of the input to `object`.
///
/// serde_json parses a slice several times as fast as a reader, so the slice grows until it holds the object.
fn take_object(input: &mut impl BufRead, object: &mut Vec<u8>) -> io::Result<Parsed<()>> {
    object.clear();
    loop {
        let (before, bytes) = (object.len(), input.fill_buf()?);
        object.extend_from_slice(&bytes[..bytes.len().min(before + OBJECT_BYTES_USUAL)]);
        let mut values = serde_json::Deserializer::from_slice(object).into_iter::<IgnoredAny>();
        match values.next() {
            Some(Err(error)) if bytes.is_empty() || object.len() > ROW_BYTES_MAX => {
                return Ok(Err(error));
            }
            // A number that is cut off gives another error than the end of the slice, so any error needs more bytes.
            Some(Err(_)) => input.consume(object.len() - before),
            _ => {
                let end = values.byte_offset();
                object.truncate(end);
                input.consume(end - before);
                return Ok(Ok(()));
            }
        }
    }
}

/// Adds the members of an object to a row.
struct Members<'a> {
    objects: &'a mut Objects,
    row: &'a mut Row,
}

impl<'de> Visitor<'de> for Members<'_> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a JSON object")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<(), A::Error> {
        let (mut next, mut is_first) = (map.next_entry::<&RawValue, &RawValue>()?, true);
        while let Some((key, value)) = next {
            next = map.next_entry()?;
            let key = string(key.get()).map_err(A::Error::custom)?;
            // MongoDB wraps a value in its type, as in `{"$oid":"65e1"}`. Of several members, only the id of a reference
            // and the seconds of Firestore's time stand for the whole object.
            let is_type = std::mem::take(&mut is_first) && next.is_none() && key.starts_with('$');
            let is_value = is_type || matches!(&*key, "$id" | "_seconds" | "seconds");
            let added = self.objects.add_member(&key, value.get(), is_value, self.row);
            added.map_err(A::Error::custom)?;
        }
        Ok(())
    }
}
