//! Says so if the header of a table may be a like, or if a like may be a header or a remark.

use crate::cells::names;
use crate::cells::row::Row;
use crate::cells::words::{has_digit, is_digits};
use crate::doubt::Doubt;
use crate::plan::Planner;
use crate::plan::survey::{Profile, Survey};
use crate::rows::table::{SEPARATORS, Table};

const IS_LIKE: &str = "if it is a like";

/// A table, and what its columns of the post and the user hold.
struct Suspect<'a> {
    table: &'a Table,
    ids: Vec<(usize, &'a Profile)>,
    survey: &'a Survey,
}

impl Planner<'_> {
    /// The doubt about the header.
    pub(super) fn doubt_about_header(&self, table: &Table) -> Option<Doubt> {
        let ids = self.plan.post.indexes().chain(self.plan.user.indexes());
        let ids = ids.map(|column| (column, &self.survey.columns[column])).collect();
        let suspect = Suspect { table, ids, survey: self.survey };
        let doubt = suspect
            .query_as_header()
            .or_else(|| suspect.types_as_header())
            .or_else(|| suspect.header_as_like());
        let doubt = doubt.or_else(|| suspect.remark_as_like()).filter(|_| !table.has_only_data);
        doubt.or_else(|| suspect.like_above_header())
    }
}

impl Suspect<'_> {
    /// A line within a query that was pasted above its result can name the columns too.
    fn query_as_header(&self) -> Option<Doubt> {
        let mut lines = self.table.above.iter().rev().take_while(|row| !row.text().ends_with(';'));
        let query = lines
            .find(|row| row.text().split(' ').any(|word| word.eq_ignore_ascii_case("select")))?;
        Some(Doubt::new(format!("line {} begins a query; remove the query", query.number)))
    }

    /// In a table with columns of types, a row such as `1,Post,2,User,11` passes for the header.
    fn types_as_header(&self) -> Option<Doubt> {
        let Table { names, above, header_lines: header, .. } = self.table;
        let has_types = self.ids.iter().any(|&(column, values)| {
            names::is_name_of_id(&names[column]) && 2 * values.names > self.survey.rows
        });
        let has_number = names.iter().any(|name| is_digits(name));
        let is_below_header =
            above.iter().any(|row| row.len() == names.len() && has_only_words(row));
        (has_types || (has_number && is_below_header)).then(|| {
            let problem = format!(
                "line {header} is taken for the header, but may be a like with the types of its post and its user; name both \
                 columns with --post and --user, or give their numbers if the file has no header"
            );
            Doubt::new(problem).or_exact("if it is the header")
        })
    }

    /// A row above the header that fills the columns as the first row below it does.
    fn like_above_header(&self) -> Option<Doubt> {
        let below = self.table.first_row.as_ref()?;
        let looks_like_data = |row: &&Row| {
            // Joined exports can have different separators.
            let fields: Vec<&str> = match row.len() {
                1 => row.text().split(SEPARATORS).collect(),
                _ => row.cells().map(|cell| cell.text).collect(),
            };
            let field =
                |column: usize| fields.get(column).copied().unwrap_or_default().trim_ascii();
            let is_filled = |at| !field(at).is_empty() || below.cell(at).value().is_none();
            let is_id = |&(at, _): &(usize, _)| {
                let has_space = |text: &str| text.trim_ascii().contains(' ');
                let is_label = field(at).ends_with(':')
                    || (has_space(field(at)) && !has_space(below.cell(at).text));
                !field(at).is_empty() && !is_label
            };
            self.ids.iter().all(is_id) && (0..below.len()).all(is_filled)
        };
        let line = self.table.above.iter().find(looks_like_data)?.number;
        Some(Doubt::new(format!(
            "line {line} may be a like, but is above the header in line {}; move the header to the top, or remove that line",
            self.table.header_lines
        )))
    }

    /// The header of a second export with other names, or that of a table which is taken to have none.
    fn header_as_like(&self) -> Option<Doubt> {
        let line = self.ids.first()?.1.row_with_name;
        let line = line.filter(|_| self.ids.iter().all(|(_, values)| values.row_with_name == line));
        // The other id of that header may have a name that we don't know, such as `comment_id`.
        let among_numbers = |(_, values): &(usize, &Profile)| {
            values
                .row_with_name
                .filter(|_| values.texts == values.names && values.filled > values.names)
        };
        let line = line.or_else(|| self.ids.iter().find_map(among_numbers));
        let begins_with_name = |first: &Row| {
            self.ids
                .iter()
                .any(|(_, values)| values.names == 1 && values.row_with_name == Some(first.number))
        };
        let (line, remedy) = match (line, &self.table.first_row) {
            (_, Some(first))
                if self.table.header_lines == 0
                    && (may_be_header(first) || begins_with_name(first)) =>
            {
                (first.number, "remove it, or name the columns in place of their numbers")
            }
            (line, _) => (line?, "keep only one header, or import each part of the file by itself"),
        };
        Some(Doubt::new(format!("line {line} may be a header; if so, {remedy}")).or_exact(IS_LIKE))
    }

    /// A row with few values, which begins with the only text in a column of numbers.
    fn remark_as_like(&self) -> Option<Doubt> {
        let (_, first) = self.ids.iter().find(|(column, _)| *column == 0)?;
        let is_alone = first.texts == 1 && first.filled > 2;
        let line = self.survey.short_row_with_text.filter(|_| is_alone)?;
        let problem = format!(
            "line {line} begins with a text where all other rows have a number; if it is a title or a remark, remove it"
        );
        Some(Doubt::new(problem).or_exact(IS_LIKE))
    }
}

/// Whether a first row has only words, or has names such as `0,1` or `Column1,Column2`.
fn may_be_header(first: &Row) -> bool {
    // The column of the row numbers may come first, without a name.
    let names = || first.cells().map(|cell| cell.text).skip_while(|name| name.is_empty());
    let stem = names().next().unwrap_or_default().trim_end_matches(['0', '1']);
    let count_from =
        |start: usize| names().zip(start..).all(|(name, number)| name == format!("{stem}{number}"));
    has_only_words(first) || count_from(0) || (count_from(1) && !stem.is_empty())
}

fn has_only_words(row: &Row) -> bool {
    row.cells().all(|cell| cell.value().is_some_and(|text| !has_digit(text)))
}
