//! Draws the screen. It depends only on the model.

use likewise_api::wording::{count, sanitized};
use ratatui::Frame;
use ratatui::layout::{Alignment, Constraint, Layout, Rect};
use ratatui::style::Style;
use ratatui::text::{Line, Span};
use ratatui::widgets::{Block, Clear, Paragraph, Wrap};

use crate::top::keys::HELP;
use crate::top::model::{Connection, Focus, Model, Prompt};
use crate::top::theme::Theme;
use crate::top::wording::time;

mod members;
mod opened;
mod posts;
mod rates;

#[cfg(test)]
pub(super) mod tests;

/// The width from which members and rates are side by side, in columns.
const WIDE: u16 = 110;

/// The height from which there are frames and plots, in rows.
const TALL: u16 = 20;

/// The maximum height of the list of members, in rows. Arrow keys scroll to further ones.
const MEMBERS_ROWS_MAX: u16 = 8;

/// Draws the whole screen.
pub(super) fn draw(frame: &mut Frame<'_>, model: &Model, theme: &Theme) {
    let area = frame.area();
    let remedy_rows = match &model.connection {
        Connection::Lost { why, .. } => rows_of(why, area.width).min(area.height / 3),
        _ => 0,
    };
    let [title, sentence, remedy, body, foot] = Layout::vertical([
        Constraint::Length(1),
        Constraint::Length(1),
        Constraint::Length(remedy_rows),
        Constraint::Fill(1),
        Constraint::Length(1),
    ])
    .areas(area);
    draw_title(frame, title, model, theme);
    draw_sentence(frame, sentence, model, theme);
    if let Connection::Lost { why, .. } = &model.connection {
        let why = Paragraph::new(sanitized(why)).wrap(Wrap { trim: true });
        frame.render_widget(why, remedy);
    }
    draw_body(frame, body, model, theme);
    draw_foot(frame, foot, model, theme);
    opened::draw(frame, body, model, theme);
    if model.help {
        draw_help(frame, area, theme);
    }
}

/// The number of rows that a text needs, plus one because lines break between words.
fn rows_of(text: &str, width: u16) -> u16 {
    let columns = u16::try_from(Line::raw(text).width()).unwrap_or(u16::MAX);
    columns.div_ceil(width.max(1)).saturating_add(1)
}

fn draw_body(frame: &mut Frame<'_>, area: Rect, model: &Model, theme: &Theme) {
    let is_tall = area.height >= TALL - 4;
    let count = model.snapshot.as_ref().map_or(1, |snapshot| snapshot.members.len());
    let count = u16::try_from(count).unwrap_or(u16::MAX);
    let (edge, rate_rows) = if is_tall { (2, 4) } else { (0, 2) };
    let most = if is_tall { MEMBERS_ROWS_MAX } else { 3.min(area.height / 3) };
    let members_rows = 1 + edge + count.min(most);
    if is_tall && area.width >= WIDE {
        let rows = members_rows.max(rate_rows + edge);
        let parts = Layout::vertical([Constraint::Length(rows), Constraint::Fill(1)]);
        let [upper, posts] = parts.areas(area);
        let halves = Layout::horizontal([Constraint::Fill(3), Constraint::Fill(2)]);
        let [members, rates] = halves.areas(upper);
        members::draw(frame, members, model, theme, true);
        rates::draw(frame, rates, model, theme, true);
        return posts::draw(frame, posts, model, theme, true);
    }
    let [rates, members, posts] = Layout::vertical([
        Constraint::Length(rate_rows + edge),
        Constraint::Length(members_rows),
        Constraint::Fill(1),
    ])
    .areas(area);
    rates::draw(frame, rates, model, theme, is_tall);
    members::draw(frame, members, model, theme, is_tall);
    posts::draw(frame, posts, model, theme, is_tall);
}

/// A frame with a title, or none if there is no room.
fn framed(name: String, has_frame: bool) -> Block<'static> {
    if has_frame { Block::bordered().title(name) } else { Block::new() }
}

/// The style of data: faint if it may be outdated.
fn current(model: &Model, theme: &Theme) -> Style {
    if model.is_stale() { theme.faint() } else { Style::new() }
}

fn draw_title(frame: &mut Frame<'_>, area: Rect, model: &Model, theme: &Theme) {
    let title = match &model.snapshot {
        Some(snapshot) => {
            let s = if snapshot.members_count == 1 { "" } else { "s" };
            let (node, cluster) = (sanitized(&snapshot.node), sanitized(&snapshot.cluster));
            format!(
                "{node} · cluster {cluster} · {} member{s}",
                count(snapshot.members_count as u64)
            )
        }
        None => model.url.clone(),
    };
    let (state, style) = match &model.connection {
        _ if model.paused => ("paused".to_owned(), theme.warning()),
        Connection::Connecting => ("connecting".to_owned(), theme.faint()),
        Connection::Live => (format!("every {}", time(model.interval)), theme.good()),
        Connection::Lost { next, .. } => {
            let left = next.saturating_duration_since(model.now).as_secs_f64().ceil();
            (format!("lost, retrying in {left} s"), theme.bad())
        }
    };
    let width = u16::try_from(state.chars().count()).unwrap_or(area.width);
    let [left, right] =
        Layout::horizontal([Constraint::Fill(1), Constraint::Length(width + 1)]).areas(area);
    frame.render_widget(Span::styled(title, theme.heading()), left);
    frame.render_widget(Line::styled(state, style).alignment(Alignment::Right), right);
}

fn draw_sentence(frame: &mut Frame<'_>, area: Rect, model: &Model, theme: &Theme) {
    let (sentence, style) = match (&model.connection, &model.snapshot) {
        (Connection::Lost { since, .. }, snapshot) => {
            let lost = time(std::time::Duration::from_secs(
                model.now.saturating_duration_since(*since).as_secs(),
            ));
            let old = if snapshot.is_some() { " Showing the last known data." } else { "" };
            (format!("No connection for {lost}.{old}"), theme.bad())
        }
        (_, Some(snapshot)) => {
            let style = if snapshot.in_sync { theme.good() } else { theme.warning() };
            (sanitized(&snapshot.verdict), style)
        }
        (_, None) => (String::new(), Style::new()),
    };
    frame.render_widget(Span::styled(sentence, style), area);
}

/// Draws the prompt for a text, or the details of the selected row and the main keys.
fn draw_foot(frame: &mut Frame<'_>, area: Rect, model: &Model, theme: &Theme) {
    if let Some((prompt, typed)) = &model.typed {
        let (what, typed) = match prompt {
            Prompt::Kind => ("Kind", sanitized(typed)),
            Prompt::Filter => ("Posts that begin with", sanitized(typed)),
        };
        let line = format!("{what} (Enter to apply, Esc to cancel): {typed}_");
        return frame.render_widget(Line::raw(line), area);
    }
    let keys = "q quit  ? help ";
    let parts = [Constraint::Fill(1), Constraint::Length(keys.len() as u16)];
    let [left, right] = Layout::horizontal(parts).areas(area);
    frame.render_widget(Line::raw(selected(model)), left);
    frame.render_widget(Span::styled(keys, theme.faint()), right);
}

fn selected(model: &Model) -> String {
    let Some(snapshot) = &model.snapshot else { return String::new() };
    match model.focus {
        Focus::Posts => snapshot.posts.get(model.post).map(|(post, _)| sanitized(post)),
        Focus::Members => snapshot.members.get(model.member).map(|member| {
            let http = member.http.as_deref().unwrap_or("?");
            let place = format!("{} http {http}", member.address);
            sanitized(&format!("{}: {} since {}, {place}", member.name, member.state, member.since))
        }),
    }
    .unwrap_or_default()
}

fn draw_help(frame: &mut Frame<'_>, area: Rect, theme: &Theme) {
    let lines = HELP.map(|(keys, what)| {
        Line::from(vec![Span::styled(format!(" {keys:<22}"), theme.heading()), Span::raw(what)])
    });
    let size = (52.min(area.width), (HELP.len() as u16 + 2).min(area.height));
    let middle = area.centered(Constraint::Length(size.0), Constraint::Length(size.1));
    frame.render_widget(Clear, middle);
    let help = Paragraph::new(lines.to_vec());
    frame.render_widget(help.block(framed(" Keys ".to_owned(), true)), middle);
}
