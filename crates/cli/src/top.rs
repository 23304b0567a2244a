//! `likewise top`: shows members, rates and the most liked posts live, or prints a list of posts when not in a
//! terminal.
//!
//! A thread polls the node ([`sample`]). Its snapshots update the [`model`], as do [`keys`], and [`screen`] draws the
//! model.

use std::io::{self, IsTerminal};
use std::sync::mpsc;
use std::time::{Duration, Instant};

use crossterm::event::{self, Event, KeyEventKind};
use likewise_args::reads::TopArgs;

use crate::error::ClientError;
use crate::top::keys::Action;
use crate::top::model::Model;
use crate::top::sample::Sampler;
use crate::top::terminal::Terminal;
use crate::top::theme::Theme;

mod sample;
mod peer;
mod rates;
mod model;
mod keys;
mod wording;
mod theme;
mod screen;
mod terminal;

/// The default number of posts on the screen: more than it has rows.
const SCREEN_POSTS: u32 = 100;

/// How long to wait for a key before drawing the screen again. Signals are also noticed this late.
const FRAME_TIME: Duration = Duration::from_millis(100);

/// The capacity of the channel from the polling thread to the screen.
const REPORTS_MAX: usize = 4;

/// Whether the command shows the live view. Otherwise it prints the list of posts once.
pub(crate) fn is_live(args: &TopArgs) -> bool {
    let has_period = args.period.since.is_some() || args.period.until.is_some();
    let has_filter = has_period || args.minus.is_some() || args.prefix.is_some();
    let wants_list = args.once || args.json || has_filter;
    !wants_list && io::stdout().is_terminal() && theme::can_draw()
}

/// Shows the live view until the user quits.
pub(crate) fn run(args: &TopArgs) -> Result<(), ClientError> {
    let sampler = Sampler::new(args, args.limit.unwrap_or(SCREEN_POSTS))?;
    let mut model = Model::new(sampler.url(), args, Instant::now());
    let theme = Theme::of_environment();
    let (actions, requested) = mpsc::channel();
    let (report, reports) = mpsc::sync_channel(REPORTS_MAX);
    std::thread::spawn(move || sampler.run(&requested, &report));
    let on_terminal = |error| ClientError::file("use the terminal")(error);
    let mut terminal = Terminal::enter().map_err(on_terminal)?;
    loop {
        reports.try_iter().for_each(|report| model.apply(report));
        model.now = Instant::now();
        terminal.draw(|frame| screen::draw(frame, &model, &theme)).map_err(on_terminal)?;
        if terminal.must_quit() {
            return Ok(());
        }
        if !event::poll(FRAME_TIME).map_err(on_terminal)? {
            continue;
        }
        // Other events need no action: each draw reads the size of the terminal.
        let Event::Key(key) = event::read().map_err(on_terminal)? else { continue };
        if key.kind == KeyEventKind::Release {
            continue;
        }
        match keys::press(&mut model, key) {
            Some(Action::Quit) => return Ok(()),
            // The polling thread runs as long as this one, so sending can't fail.
            Some(action) => drop(actions.send(action)),
            None => {}
        }
    }
}
