//! Says so if the header of a table may be a like, or if a like may be a header.

use crate::doubt::{Doubt, Strength};
use crate::names;
use crate::plan::Planner;
use crate::reading::Reading;
use crate::row::Row;
use crate::table::Table;
use crate::words::is_digits;

impl Planner<'_> {
    /// Adds the doubts about the header.
    pub(super) fn check_header(&mut self, table: &Table, reading: &Reading) {
        let header = table.header_lines;
        let ids = Vec::from_iter(self.plan.post.indexes().chain(self.plan.user.indexes()));
        let has_ids = |row: &&Row| ids.iter().all(|&column| row.cell(column).value().is_some());
        let like_above = table.above.iter().find(has_ids).map(|row| row.number);
        if let Some(line) = like_above {
            self.warn(format!(
                "line {line} is left out, because it is above the header in line {header}; if such lines are likes, \
                 move the header to the top"
            ));
        }
        let with_name = |&column: &usize| self.survey.columns[column].row_with_name;
        let rows_with_names = Vec::from_iter(ids.iter().map(with_name));
        let has_number = header > 0 && table.names.iter().any(|name| is_digits(name));
        match rows_with_names.iter().flatten().next() {
            // In a table with columns of types, a row such as `1,Post,2,User,11` passes for the header.
            Some(line) if (like_above.is_some() || has_number) && reading.post.is_none() => {
                let problem = format!(
                    "line {header} is taken for the header, but may be a like, because line {line} has such names too; \
                     name the columns with --post and --user, or give their numbers if the file has no header"
                );
                self.doubts.add(Doubt::new(problem).with_strength(Strength::Medium));
            }
            Some(&line) if rows_with_names.iter().all(|&other| other == Some(line)) => {
                self.warn(format!(
                    "line {line} is imported as a like, but has names of columns as its ids; if it is another header, \
                     import each part of the file by itself"
                ));
            }
            _ => {}
        }
        let is_usual = |&column: &usize| {
            names::is_known(&table.names[column]) || is_digits(&table.names[column])
        };
        if header > 0 && names::are_numbers(reading) && !ids.iter().all(is_usual) {
            self.warn(format!(
                "line {header} is taken for the header; if it is a like, add a line with the names of the columns above it"
            ));
        }
    }

    fn warn(&mut self, problem: String) {
        self.doubts.add(Doubt::new(problem).with_strength(Strength::Weak));
    }
}
