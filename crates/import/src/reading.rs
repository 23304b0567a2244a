//! What the user says about a file: the flags of `likewise import` that concern reading.

use encoding_rs::Encoding;

// What the user says about a file.
#[expect(missing_docs, reason = "clap would show the comment as the help of the command")]
#[derive(Debug, Default, clap::Args)]
pub struct Reading {
    /// Column of the post, if its name is not like `post` or `post_id`
    #[arg(long, value_name = "COLUMN")]
    pub post: Option<String>,
    /// Column of the user, if its name is not like `user` or `user_id`
    #[arg(long, value_name = "COLUMN")]
    pub user: Option<String>,
    /// Column of the time, unless it has a name such as `at` or `created_at`. Times without a time zone are UTC
    #[arg(long, value_name = "COLUMN")]
    pub at: Option<String>,
    /// Column of the kind, if its name is not like `kind`, `emoji` or `reaction`
    #[arg(long, value_name = "COLUMN")]
    pub kind: Option<String>,
    /// Translate the values of the kind column, as in `1=vote:up,-1=vote:down`. Add `0=` to skip the rows with the value 0
    #[arg(long, value_name = "VALUE=KIND", value_delimiter = ',', allow_hyphen_values = true, value_parser = pair)]
    pub map: Vec<(String, String)>,
    /// Column that is true if the user likes the post. You can also list the values that mean liked, as in `rating=4,5`
    #[arg(long, value_name = "COLUMN[=VALUE,...]")]
    pub liked: Option<String>,
    /// Skip the rows in which this column is true or has a time. You can also list the values to skip, as in `status=spam`. Can be repeated
    #[arg(long, value_name = "COLUMN[=VALUE,...]")]
    pub deleted: Vec<String>,
    /// A column that does not matter, apart from what other flags say about it. Can be repeated
    #[arg(long, value_name = "COLUMN")]
    pub ignore: Vec<String>,
    /// How to read ids: `exact` takes them literally, and takes no row for a title or a total. `tidy` trims spaces, reads `7.0` as `7`, and treats `NA` as a missing id
    #[arg(long, value_name = "HOW")]
    pub ids: Option<Ids>,
    /// How a table protects special characters, if its quotes or backslashes leave a doubt
    #[arg(long, value_name = "HOW")]
    pub quoting: Option<Quoting>,
    /// Order of day and month in dates such as 03/04/2024, if the file does not show it
    #[arg(long, value_name = "ORDER")]
    pub dates: Option<DateOrder>,
    /// Encoding of the file, such as windows-1252, if it is neither UTF-8 nor UTF-16
    #[arg(long, value_name = "NAME", value_parser = encoding)]
    pub encoding: Option<&'static Encoding>,
}

/// Whether a tool has changed the ids of a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum Ids {
    /// Each id is the text in the file
    Exact,
    /// 7.0 is 7, NA is no id, and spaces outside quotes are dropped
    Tidy,
}

/// How a table writes a separator within a field.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum Quoting {
    /// As CSV, pandas and spreadsheets do
    Quotes,
    /// As mysql and the text format of PostgreSQL's COPY do
    Backslashes,
    /// Not at all, as sqlite3 and psql -A do
    None,
}

/// Whether `03/04/2024` is in April or in March.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, clap::ValueEnum)]
pub enum DateOrder {
    /// 3 April 2024
    #[default]
    DayFirst,
    /// March 4, 2024
    MonthFirst,
}

fn pair(text: &str) -> Result<(String, String), String> {
    let (value, kind) = text.split_once('=').ok_or("write it like 1=vote:up,-1=vote:down")?;
    let value = value.trim();
    let kind = kind.trim();
    if !kind.is_empty() {
        likewise_state::id::Kind::new(kind).map_err(|error| error.to_string())?;
    }
    Ok((value.to_owned(), kind.to_owned()))
}

pub(crate) fn encoding(name: &str) -> Result<&'static Encoding, String> {
    let found = Encoding::for_label(name.as_bytes());
    found.ok_or_else(|| "use a name such as windows-1252, shift_jis or gbk".to_owned())
}
