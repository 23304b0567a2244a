//! Tells a header from a title that names the columns too, such as the query that a database shell prints above its result.
//!
//! ```text
//! SELECT id,post_id,user_id,created_at FROM likes;    has the columns post_id and user_id, but is a title
//! id,post_id,user_id,created_at                       the header
//! ```

use crate::cells::row::Row;
use crate::rows::table::{name, texts};

/// The number of lines of the query with which a text begins: from `SELECT` to a line that ends with `;`.
pub(super) fn lines_of_query(text: &str) -> Option<u64> {
    // The prompt of a shell, such as `sqlite>` or `shop=#`, may come first.
    let keyword = text.split_whitespace().find(|word| !word.ends_with(['>', '#']))?;
    if !keyword.eq_ignore_ascii_case("select") {
        return None;
    }
    let last = text.lines().position(|line| line.trim_end().ends_with(';'))?;
    Some(last as u64 + 1)
}

/// Whether the rows of `title` only quote the `header` that follows them, as a comment or a query without `;` does.
///
/// The first row of `title` could be a header itself, with the post and the user in `id_columns`. Each condition keeps
/// such a row from being taken for a title when it is the real header.
pub(super) fn quotes_header(title: &[&Row], id_columns: &[usize], header: &Row) -> bool {
    let Some((first, further)) = title.split_first() else { return false };
    let is_name = |text: &str| texts(header).any(|name| name.eq_ignore_ascii_case(text));
    let is_in_title = |word: &str| {
        let mut words_of_title = title.iter().flat_map(|row| texts(row)).flat_map(words);
        words_of_title.any(|other| other.eq_ignore_ascii_case(word))
    };

    // A header that is only repeated has no text around its names.
    texts(first).any(|text| !is_name(text) && words(text).any(is_name))
        // A like can have values such as `Post` and `User`, but it also has values that no title mentions.
        && id_columns.iter().all(|&column| is_name(name(first.cell(column))))
        && texts(header).flat_map(words).all(is_in_title)
        // A header below likes begins the second of two joined exports.
        && !further.iter().any(|row| may_be_like(row, id_columns))
}

/// Whether a row has a value in each column of the post and the user.
pub(super) fn may_be_like(row: &Row, id_columns: &[usize]) -> bool {
    id_columns.iter().all(|&column| row.cell(column).value().is_some())
}

/// The words of a text. As in SQL, a word can have digits and underscores.
fn words(text: &str) -> impl Iterator<Item = &str> {
    let is_between_words = |letter: char| !letter.is_alphanumeric() && letter != '_';
    text.split(is_between_words).filter(|word| !word.is_empty())
}
