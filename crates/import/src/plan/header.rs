//! Says so if the header of a table may be a like, or if a like may be a header, a title or a total.

use crate::cells::names;
use crate::cells::row::Row;
use crate::cells::words::{has_digit, is_digits};
use crate::doubt::{Doubt, Strength};
use crate::plan::Planner;
use crate::plan::survey::{Profile, Survey};
use crate::reading::Reading;
use crate::rows::table::{SEPARATORS, Table};

/// A table, and what its columns of the post and the user hold.
struct Suspect<'a> {
    table: &'a Table,
    ids: Vec<(usize, &'a Profile)>,
    survey: &'a Survey,
}

impl Planner<'_> {
    /// Adds the doubts about the header.
    pub(super) fn check_header(&mut self, table: &Table, reading: &Reading) {
        let ids = self.plan.post.indexes().chain(self.plan.user.indexes());
        let ids = ids.map(|column| (column, &self.survey.columns[column])).collect();
        let suspect = Suspect { table, ids, survey: self.survey };
        self.doubts.extend(suspect.types_as_header().or_else(|| suspect.like_above_header()));
        self.doubts.extend(suspect.header_as_like().or_else(|| suspect.remark_as_like()));
        if names::are_numbers(reading) {
            let is_one_column = self.plan.post == self.plan.user && reading.post != reading.user;
            self.doubts.extend(
                suspect.numbers_as_names(is_one_column).or_else(|| suspect.unusual_header()),
            );
        }
    }
}

impl Suspect<'_> {
    /// In a table with columns of types, a row such as `1,Post,2,User,11` passes for the header.
    fn types_as_header(&self) -> Option<Doubt> {
        let Table { names, above, header_lines: header, .. } = self.table;
        let has_types = self.ids.iter().any(|&(column, values)| {
            names::is_name_of_id(&names[column]) && 2 * values.names > self.survey.rows
        });
        let has_only_words = |row: &Row| {
            let mut cells = row.cells();
            row.len() == names.len()
                && cells.all(|cell| cell.value().is_some_and(|text| !has_digit(text)))
        };
        let is_below_header = above.iter().any(has_only_words);
        let strength = if (has_types
            && (is_below_header || names.iter().any(|name| has_digit(name))))
            || (is_below_header && names.iter().any(|name| is_digits(name)))
        {
            Strength::Medium
        } else if has_types {
            // A user can be called `user`.
            Strength::Weak
        } else {
            return None;
        };
        let problem = format!(
            "line {header} is taken for the header, but may be a like with the types of its post and its user; name both \
             columns with --post and --user, or give their numbers if the file has no header"
        );
        Some(Doubt::new(problem).with_strength(strength))
    }

    fn like_above_header(&self) -> Option<Doubt> {
        let has_ids =
            |row: &Row| self.ids.iter().all(|&(column, _)| row.cell(column).value().is_some());
        // Joined exports can have different separators.
        let has_separator = |row: &Row| SEPARATORS.iter().any(|it| row.text().contains(it));
        let like = self.table.above.iter().find(|row| has_ids(row) || has_separator(row))?;
        let (line, header) = (like.number, self.table.header_lines);
        Some(warning(format!(
            "line {line} is left out, because it is above the header in line {header}; if such lines are likes, move the \
             header to the top"
        )))
    }

    /// The header of a second export with other names, or that of a table which is taken to have none.
    fn header_as_like(&self) -> Option<Doubt> {
        let (_, first) = self.ids.iter().find(|(_, values)| values.names > 0)?;
        let line = first.row_with_name?;
        let has_all_names = self.ids.iter().all(|(_, values)| values.row_with_name == Some(line));
        let is_top = self.table.header_lines == 0 && line == 1 && first.names == 1;
        (has_all_names || (is_top && !self.table.may_start_with_names)).then(|| {
            warning(format!(
                "line {line} is imported as a like, but has the name of a column as an id; if it is a header, remove it, \
                 or import each part of the file by itself"
            ))
        })
    }

    /// A row that begins like a total, or that is one of a few with a word in a column of numbers.
    fn remark_as_like(&self) -> Option<Doubt> {
        let among_numbers = self.ids.iter().find_map(|(_, values)| {
            let is_rare = 3 * values.texts <= values.filled;
            values.row_with_text.filter(|_| is_rare)
        });
        let (line, sign) = match self.survey.row_with_total {
            Some(line) => (line, "begins like a total"),
            None => (among_numbers?, "has a text where most rows have a number"),
        };
        let is_named_already = self.table.may_start_with_names && line == 1;
        (!self.table.has_only_data && !is_named_already).then(|| {
            warning(format!(
                "line {line} is imported as a like, but {sign}; if it is a title or a total, remove it"
            ))
        })
    }

    /// pandas names its columns 0, 1, 2 and so on. A number in a flag then means a name, or else a position.
    fn numbers_as_names(&self, is_one_column: bool) -> Option<Doubt> {
        let Table { names, header_lines: header, .. } = self.table;
        let is_shifted = |name: &str, column: usize| {
            name.parse().is_ok_and(|number: usize| number != column + 1)
        };
        let &(column, _) =
            self.ids.iter().find(|&&(column, _)| is_shifted(&names[column], column))?;
        let problem = format!(
            "line {header} names the columns by numbers, so {} in a flag means column {} from the left; use the numbers \
             of that line in all flags",
            names[column],
            column + 1
        );
        let strength = if is_one_column { Strength::Strong } else { Strength::Weak };
        Some(Doubt::new(problem).with_strength(strength))
    }

    /// With columns given by number, only its words can make the first row a header.
    fn unusual_header(&self) -> Option<Doubt> {
        let Table { names, header_lines: header, may_start_with_names, .. } = self.table;
        if *may_start_with_names {
            let problem = "the first row is imported as a like; if it is a header, remove it, or name the columns in place of their numbers";
            return Some(warning(problem.to_owned()));
        }
        let is_usual = |&(column, _): &(usize, _)| {
            names::is_known(&names[column]) || is_digits(&names[column])
        };
        (!self.ids.iter().all(is_usual)).then(|| {
            warning(format!(
                "line {header} is taken for the header; if it is a like, add a line with the names of the columns above it"
            ))
        })
    }
}

fn warning(problem: String) -> Doubt {
    Doubt::new(problem).with_strength(Strength::Weak)
}
