//! Reads an id as the database had it.
//!
//! One cell can't tell whether `7.0`, `NA` or a space at its end is the id or the work of a tool. Its column can.

use std::borrow::Cow;

use crate::cells::row::{Cell, Form};
use crate::cells::words::{is_digits, is_integer, is_null};
use crate::doubt::{Doubt, excerpt, jq};
use crate::reading::Ids;

/// From here on, a float does not hold every integer.
const FLOAT_EXACT_MAX: f64 = (1_u64 << 53) as f64;

/// From this many digits on, at most one integer in 16 is what a program prints for a float.
const LONG_DIGITS: usize = 18;

/// So many long ids that all look rounded are no coincidence.
const ROUNDED_MIN: usize = 3;

/// How programs begin an object that they print into one cell.
const OBJECTS: [&str; 5] = ["{\"", "{'", "[object ", "ObjectId(", "DBRef("];

/// What the cells of a column look like. Words for no value are not counted.
#[derive(Debug, Default)]
pub(crate) struct Evidence {
    values: u64,
    integers: u64,
    /// Such as `7.0`, and those of them that are in quotes.
    floats: u64,
    quoted_floats: u64,
    /// Such as `1e+05`.
    powers: u64,
    /// Without quotes and without a digit, as `NA` is.
    words: u64,
    /// Such as `<User: 7>`.
    objects: u64,
    /// Without quotes, and with spaces around them.
    padded: u64,
    float_example: Option<String>,
    padded_example: Option<String>,
    null_example: Option<String>,
    /// Different long integers that look rounded, and whether any does not.
    rounded: Vec<String>,
    has_exact: bool,
}

/// How the cells of a column become ids. The default takes them as they are.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Style {
    trims: bool,
    /// Whether a text such as `7.0` stands for an integer.
    has_floats: bool,
    nulls: Nulls,
    /// Whether numbers of JSON are read as numbers, and signs of damage refused.
    checks_text: bool,
}

/// Which words for no value are no ids.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
enum Nulls {
    #[default]
    None,
    /// `NULL` and `\N` without quotes.
    OfDatabases,
    /// All without quotes.
    Bare,
    All,
}

impl Evidence {
    pub(crate) fn add(&mut self, cell: Cell<'_>) {
        let is_bare = cell.form == Form::Bare;
        let text = if is_bare { cell.text.trim_ascii() } else { cell.text };
        if !matches!(cell.form, Form::Bare | Form::Quoted | Form::Number) || text.is_empty() {
            return;
        }
        if is_integer(text) {
            self.integers += 1;
            if text.len() >= LONG_DIGITS && !self.has_exact {
                self.add_long(text);
            }
        } else if is_null(text) {
            if is_bare && !is_database_null(text) {
                self.null_example.get_or_insert_with(|| excerpt(text));
            }
            return;
        } else if cell.form == Form::Number {
            self.integers += 1;
        } else if is_whole_float(text) {
            self.floats += 1;
            self.quoted_floats += u64::from(!is_bare);
            self.float_example.get_or_insert_with(|| excerpt(text));
        } else if is_power(text) {
            self.powers += 1;
        } else if is_bare && !text.bytes().any(|byte| byte.is_ascii_digit()) {
            self.words += 1;
        }
        self.values += 1;
        self.objects += u64::from(may_be_object(text));
        if text.len() < cell.text.len() {
            self.padded += 1;
            self.padded_example.get_or_insert_with(|| excerpt(cell.text));
        }
    }

    fn add_long(&mut self, text: &str) {
        if text.parse::<f64>().is_ok_and(|float| float.to_string() != text) || text.len() > 20 {
            self.has_exact = true;
        } else if self.rounded.len() < ROUNDED_MIN && self.rounded.iter().all(|id| id != text) {
            self.rounded.push(text.to_owned());
        }
    }

    /// The style of the column `name`. `is_padded` is about the whole table.
    pub(crate) fn style(
        &self,
        name: &str,
        is_padded: bool,
        given: Option<Ids>,
    ) -> Result<Style, Doubt> {
        let tidy = Style { trims: true, has_floats: true, nulls: Nulls::All, checks_text: true };
        match given {
            Some(Ids::Exact) => return Ok(Style { trims: is_padded, ..Style::default() }),
            Some(Ids::Tidy) => return Ok(tidy),
            None => {}
        }
        let either = |problem: String| {
            let tidy = [("--ids", "tidy".to_owned())];
            let doubt = Doubt::new(problem).remedy("if a tool has changed the ids", tidy);
            Err(doubt.or_exact("if the database has them like that"))
        };
        if self.values > 0 && self.objects == self.values {
            let problem = format!(
                "all values in column {name} look like objects that a program has printed; export only their ids"
            );
            return Err(Doubt::new(problem).or_exact("if they are the ids"));
        }
        let are_numbers = self.integers + self.floats + self.powers == self.values;
        if !self.has_exact && self.rounded.len() == ROUNDED_MIN {
            let problem = format!(
                "all long ids in column {name}, such as {}, look rounded to a float; export them as text",
                self.rounded[0]
            );
            return Err(Doubt::new(problem).or_exact("if they are right"));
        }
        if let Some(example) = &self.float_example
            && are_numbers
            && self.integers + self.quoted_floats > 0
        {
            return either(format!("{example} in column {name} may be an integer or a text"));
        }
        let trims = is_padded || are_numbers || (self.padded == self.values && self.values > 1);
        if let Some(example) = self.padded_example.as_ref().filter(|_| !trims) {
            return either(format!(
                "{example} in column {name} has spaces that may belong to the id"
            ));
        }
        let nulls = match self.words {
            _ if are_numbers && self.values > 0 => Nulls::All,
            0 => Nulls::Bare,
            _ => Nulls::OfDatabases,
        };
        Ok(Style { trims, has_floats: are_numbers, nulls, ..tidy })
    }

    /// What a user should know about reading the column in this style.
    pub(crate) fn note(&self, style: Style) -> Option<String> {
        let float = self.float_example.as_ref().filter(|_| style.has_floats);
        let null = self.null_example.as_ref().filter(|_| style.nulls == Nulls::OfDatabases);
        let float = float.map(|example| format!("{example} is an integer"));
        float.or_else(|| Some(format!("{} is an id; with --ids tidy it is none", null?)))
    }
}

impl Style {
    /// The id in a cell. `what` is its use.
    pub(crate) fn read<'a>(self, what: &str, cell: Cell<'a>) -> Result<Cow<'a, str>, String> {
        let is_bare = cell.form == Form::Bare;
        let text = if is_bare && self.trims { cell.text.trim_ascii() } else { cell.text };
        match cell.form {
            Form::Absent | Form::Null => return Err(format!("it has no {what}")),
            Form::Flag => return Err(format!("its {what} is neither a text nor an integer")),
            Form::List => return Err(format!("its {what} is a list; {}", jq("KEY"))),
            Form::Broken => return Err(broken(what, text)),
            Form::Bare | Form::Quoted | Form::Number if is_integer(text) => return Ok(text.into()),
            Form::Bare | Form::Quoted | Form::Number => {}
        }
        let is_missing = match self.nulls {
            Nulls::None => false,
            Nulls::OfDatabases => is_bare && is_database_null(text),
            Nulls::Bare => is_bare && is_null(text),
            Nulls::All => is_null(text),
        };
        if text.is_empty() {
            Err(format!("it has no {what}"))
        } else if is_bare && self.checks_text && text.contains('\0') {
            Err(format!(
                "its {what} has zero bytes, as a damaged file does; if they belong to it, add --ids exact"
            ))
        } else if self.checks_text && OBJECTS.iter().any(|start| text.starts_with(start)) {
            Err(format!("its {what} is an object; export only its id, or add --ids exact"))
        } else if is_missing {
            Err(format!("it has no {what}, only {text}; if that is an id, add --ids exact"))
        } else if self.checks_text && is_rounded(text) {
            Err(rounded(what, text) + ", or add --ids exact")
        } else if (self.checks_text && cell.form == Form::Number)
            || (self.has_floats && (is_whole_float(text) || is_power(text)))
        {
            integer(what, text).map(Cow::Owned)
        } else {
            Ok(text.into())
        }
    }
}

/// Whether PHP, Django, Python or Ruby prints an object like this. One such value can also be a name or a title.
fn may_be_object(text: &str) -> bool {
    text == "Array"
        || (text.ends_with(')') && text.contains(" object ("))
        || (text.ends_with('>')
            && (text.starts_with("#<") || (text.starts_with('<') && text.contains(' '))))
}

fn is_database_null(text: &str) -> bool {
    matches!(text, "NULL" | "\\N")
}

/// The integer that a float stands for.
fn integer(what: &str, text: &str) -> Result<String, String> {
    match text.parse::<f64>() {
        Ok(float) if float.abs() >= FLOAT_EXACT_MAX => {
            Err(format!("{what} {text} is a float that has lost digits; export the ids as text"))
        }
        Ok(float) if float.fract() == 0.0 => Ok((float as i64).to_string()),
        _ => Err(format!("{what} {text} is not an integer; write it as a text, in quotes")),
    }
}

/// Whether this is how programs write an integer in a column of floats. They write no zeros before it.
fn is_whole_float(text: &str) -> bool {
    text.split_once('.').is_some_and(|(whole, fraction)| {
        let has_zeros = !fraction.is_empty() && fraction.bytes().all(|byte| byte == b'0');
        has_zeros && is_integer(whole) && (whole == "0" || !whole.starts_with('0'))
    })
}

/// Whether this is a number with an exponent, as in `1e+05` and `1,23457E+17`.
fn is_power(text: &str) -> bool {
    let [number @ .., b'e' | b'E', b'+', b'0'..=b'9', b'0'..=b'9'] = text.as_bytes() else {
        return false;
    };
    let number = &text[..number.len()];
    number.splitn(2, ['.', ',']).all(is_digits)
}

/// Whether this is how spreadsheets show long numbers. Many ids become the same one.
pub(crate) fn is_rounded(text: &str) -> bool {
    is_power(text) && text.contains('E')
}

pub(crate) fn rounded(what: &str, text: &str) -> String {
    format!(
        "{what} {text:?} is a number that a spreadsheet has rounded; export it from the database again"
    )
}

pub(crate) fn broken(what: &str, text: &str) -> String {
    format!(
        "its {what} {} has a stray quote or backslash; put it in quotes and double those within, or add --quoting",
        excerpt(text)
    )
}
