//! The table of members.

use likewise_api::wording::{count, sanitized};
use ratatui::Frame;
use ratatui::layout::{Constraint, Rect};
use ratatui::widgets::{Cell, Row, Table, TableState};

use crate::top::model::{Focus, Model};
use crate::top::sample::Member;
use crate::top::screen::{current, framed};
use crate::top::theme::Theme;
use crate::top::wording::UNKNOWN;

/// The width below which names need the room of other columns.
const NARROW: u16 = 60;

/// Draws the table.
pub(super) fn draw(
    frame: &mut Frame<'_>,
    area: Rect,
    model: &Model,
    theme: &Theme,
    has_frame: bool,
) {
    let members = model.snapshot.as_ref().map_or(&[][..], |snapshot| &snapshot.members);
    let is_narrow = area.width < NARROW;
    let rows = members.iter().map(|member| row(member, model, theme, is_narrow));
    let widths = [
        Constraint::Fill(2),
        Constraint::Length(7),
        Constraint::Length(if is_narrow { 0 } else { 18 }),
        Constraint::Length(11),
        Constraint::Length(11),
    ];
    let header = ["NAME", "STATE", "LAG", "      LIKES", "SYNC"];
    let table = Table::new(rows, widths)
        .header(Row::new(header).style(theme.heading()))
        .style(current(model, theme))
        .block(framed(" Members ".to_owned(), has_frame));
    let is_focused = model.focus == Focus::Members;
    let table = if is_focused { table.row_highlight_style(theme.selected()) } else { table };
    let mut state = TableState::new().with_selected(Some(model.member));
    frame.render_stateful_widget(table, area, &mut state);
}

fn row<'a>(member: &Member, model: &Model, theme: &Theme, is_narrow: bool) -> Row<'a> {
    let mark = if member.is_self && !is_narrow { " (this)" } else { "" };
    let state_style = match member.state.as_str() {
        _ if model.is_stale() => theme.faint(),
        "alive" => theme.good(),
        "suspect" => theme.warning(),
        "down" => theme.bad(),
        _ => theme.faint(),
    };
    let lag = match member.lag_entries {
        0 => "none".to_owned(),
        entries => format!("{} ({:.0} ms)", count(entries), member.lag_ms),
    };
    let likes = member.likes.map_or_else(|| UNKNOWN.to_owned(), count);
    let sync = member.sync.as_deref().map_or_else(|| UNKNOWN.to_owned(), sanitized);
    Row::new([
        Cell::new(sanitized(&member.name) + mark),
        Cell::new(sanitized(&member.state)).style(state_style),
        Cell::new(lag),
        Cell::new(format!("{likes:>11}")),
        Cell::new(sync),
    ])
}
