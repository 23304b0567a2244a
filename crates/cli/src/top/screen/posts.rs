//! The table of the most liked posts.

use likewise_api::wording::{count, sanitized};
use ratatui::Frame;
use ratatui::layout::{Constraint, Rect};
use ratatui::widgets::{Cell, Row, Table, TableState};

use crate::top::model::{Focus, Model};
use crate::top::screen::{current, framed};
use crate::top::theme::Theme;
use crate::top::wording::change;

/// Draws the table.
pub(super) fn draw(
    frame: &mut Frame<'_>,
    area: Rect,
    model: &Model,
    theme: &Theme,
    has_frame: bool,
) {
    let (posts, kind) = match &model.snapshot {
        Some(snapshot) => (&snapshot.posts[..], snapshot.kind.as_str()),
        None => (&[][..], "like"),
    };
    let style = current(model, theme);
    let rows = posts.iter().enumerate().map(|(index, (post, likes))| {
        let by = match model.changes.get(post) {
            Some(by) => change(*by),
            // The first snapshot of a kind has nothing to compare with.
            None if model.changes.is_empty() => String::new(),
            None => "new".to_owned(),
        };
        let by_style = match by.as_str() {
            _ if model.is_stale() => style,
            less if less.starts_with('-') => theme.warning(),
            _ => theme.good(),
        };
        Row::new([
            Cell::new(format!("{:>4}", index + 1)),
            Cell::new(format!("{:>11}", count(*likes))),
            Cell::new(format!("{by:>8}")).style(by_style),
            Cell::new(sanitized(post)),
        ])
    });
    let widths =
        [Constraint::Length(4), Constraint::Length(11), Constraint::Length(8), Constraint::Fill(1)];
    let name = match kind {
        "like" => " Most liked posts ".to_owned(),
        other => format!(" Most liked posts, kind {} ", sanitized(other)),
    };
    let table = Table::new(rows, widths)
        .header(Row::new(["   #", "      LIKES", "  CHANGE", "POST"]).style(theme.heading()))
        .style(style)
        .block(framed(name, has_frame));
    let is_focused = model.focus == Focus::Posts;
    let table = if is_focused { table.row_highlight_style(theme.selected()) } else { table };
    let mut state = TableState::new().with_selected(Some(model.post));
    frame.render_stateful_widget(table, area, &mut state);
}
