//! How a text, such as the post, is made from the cells of a row.

use std::borrow::Cow;

use crate::cells::row::{Cell, Form, Row};

/// One column, or several of which each object has only one, such as `post` and `post_id` in joined files.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Column(pub(crate) Vec<usize>);

/// Columns and the text between them, as in `{likeable_type}/{likeable_id}`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Template<C = Column>(pub(crate) Vec<TemplatePart<C>>);

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum TemplatePart<C> {
    Text(String),
    Column(C),
}

impl Column {
    /// The cell of a row, and the index of its column.
    pub(crate) fn cell<'a>(&self, row: &'a Row) -> (usize, Cell<'a>) {
        let mut cells = self.0.iter().map(|&index| (index, row.cell(index)));
        cells
            .find(|(_, cell)| cell.form != Form::Absent)
            .unwrap_or_else(|| (self.0[0], Cell::default()))
    }
}

impl<'a> Template<&'a str> {
    /// Parses the name of a column, a text with names in braces, or `=TEXT`.
    pub(crate) fn parse(text: &'a str) -> Self {
        if let Some(constant) = text.strip_prefix('=') {
            return Self(vec![TemplatePart::Text(constant.to_owned())]);
        }
        let (mut parts, mut rest) = (Vec::new(), text);
        while let Some((before, after)) = rest.split_once('{')
            && let Some((name, after)) = after.split_once('}')
        {
            parts.extend([TemplatePart::Text(before.to_owned()), TemplatePart::Column(name)]);
            rest = after;
        }
        parts.push(if parts.is_empty() {
            TemplatePart::Column(text)
        } else {
            TemplatePart::Text(rest.to_owned())
        });
        parts.retain(|part| *part != TemplatePart::Text(String::new()));
        Self(parts)
    }
}

impl<C> Template<C> {
    pub(crate) fn columns(&self) -> impl Iterator<Item = &C> {
        self.0.iter().filter_map(|part| match part {
            TemplatePart::Column(column) => Some(column),
            TemplatePart::Text(_) => None,
        })
    }

    /// Whether the template is one column without any text.
    pub(crate) fn is_column(&self) -> bool {
        matches!(self.0[..], [TemplatePart::Column(_)])
    }

    /// Whether a text can be a result, judging by its beginning.
    pub(crate) fn may_give(&self, text: &str) -> bool {
        match &self.0[..] {
            [TemplatePart::Text(only)] => text == only,
            [TemplatePart::Text(prefix), ..] => text.starts_with(prefix),
            _ => true,
        }
    }
}

impl From<Column> for Template {
    fn from(column: Column) -> Self {
        Self(vec![TemplatePart::Column(column)])
    }
}

impl Template {
    /// The indexes of all its columns.
    pub(crate) fn indexes(&self) -> impl Iterator<Item = usize> {
        self.columns().flat_map(|column| column.0.iter().copied())
    }

    /// The text for a row, with each cell as `read` has it.
    pub(crate) fn fill<'a, E>(
        &'a self,
        row: &'a Row,
        read: impl Fn(usize, Cell<'a>) -> Result<Cow<'a, str>, E>,
    ) -> Result<Cow<'a, str>, E> {
        let text = |part: &'a TemplatePart<Column>| match part {
            TemplatePart::Text(text) => Ok(text.as_str().into()),
            TemplatePart::Column(column) => {
                let (index, cell) = column.cell(row);
                read(index, cell)
            }
        };
        match &self.0[..] {
            [only] => text(only),
            parts => parts.iter().map(text).collect::<Result<String, E>>().map(Cow::Owned),
        }
    }

    /// The template as a user would type it. `name` names a column.
    pub(crate) fn typed(&self, name: impl Fn(&Column) -> String) -> String {
        let text = |part: &TemplatePart<Column>| match part {
            TemplatePart::Text(text) => text.clone(),
            TemplatePart::Column(column) => format!("{{{}}}", name(column)),
        };
        match &self.0[..] {
            [TemplatePart::Column(column)] => name(column),
            [TemplatePart::Text(text)] => format!("={text}"),
            parts => parts.iter().map(text).collect(),
        }
    }
}
