//! The open post: its count, and who liked it last.

use likewise_api::wording::{counted, sanitized};
use ratatui::Frame;
use ratatui::layout::{Constraint, Rect};
use ratatui::text::Line;
use ratatui::widgets::{Clear, Paragraph};

use crate::top::model::Model;
use crate::top::screen::framed;
use crate::top::theme::Theme;

/// The largest size, in columns and rows.
const SIZE_MAX: (u16, u16) = (72, 24);

/// Draws the post over the middle of the screen, if one is open.
pub(super) fn draw(frame: &mut Frame<'_>, area: Rect, model: &Model, theme: &Theme) {
    let Some(post) = &model.opened else { return };
    let loaded = model.snapshot.as_ref().and_then(|snapshot| snapshot.opened.as_ref());
    let mut lines = match loaded.filter(|opened| opened.post == *post) {
        None => vec![Line::raw("Loading ...")],
        Some(opened) => {
            let count = Line::styled(counted(opened.likes, "like"), theme.heading());
            let newest = opened.newest.iter().map(|(user, at)| {
                let at = at.as_deref().unwrap_or("time unknown");
                Line::raw(format!("{at:<20}  {}", sanitized(user)))
            });
            [count, Line::default()].into_iter().chain(newest).collect()
        }
    };
    let height = SIZE_MAX.1.min(area.height);
    lines.truncate(usize::from(height.saturating_sub(2)));
    let width = SIZE_MAX.0.min(area.width);
    let middle = area.centered(Constraint::Length(width), Constraint::Length(height));
    frame.render_widget(Clear, middle);
    let title = format!(" {} (Esc to close) ", sanitized(post));
    frame.render_widget(Paragraph::new(lines).block(framed(title, true)), middle);
}
