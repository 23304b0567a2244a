//! Draws panels, one below the other.

use std::ops::Range;

use plotters::coord::Shift;
use plotters::coord::ranged1d::{KeyPointHint, NoDefaultFormatting, ValueFormatter};
use plotters::prelude::*;
use plotters::style::text_anchor::{HPos, Pos, VPos};

use crate::{Axis, LINES_MAX, Line, Panel};

/// The size of a panel in pixels.
const SIZE: (u32, u32) = (880, 420);

/// The width of the space for the names of the lines, in pixels.
const NAMES_WIDTH: u32 = 140;

/// The minimum distance between the names of two lines, in pixels.
const NAME_HEIGHT: i32 = 19;

const FONT: &str = "DejaVu Sans, Verdana, sans-serif";

const INK: RGBColor = RGBColor(40, 44, 52);

const GRID: RGBColor = RGBColor(225, 228, 232);

/// The palette of M. Okabe and K. Ito, "Color universal design", 2008, without yellow, which is too pale for lines.
const COLOURS: [RGBColor; LINES_MAX] = [
    RGBColor(0, 114, 178),
    RGBColor(213, 94, 0),
    RGBColor(0, 158, 115),
    RGBColor(204, 121, 167),
    RGBColor(230, 159, 0),
    RGBColor(86, 180, 233),
    RGBColor(0, 0, 0),
];

/// An axis for `plotters`, with its own positions and labels of ticks.
struct Scale {
    span: Range<f64>,
    ticks: Vec<(f64, String)>,
}

type Area<'a> = DrawingArea<SVGBackend<'a>, Shift>;

type Failed = DrawingAreaErrorKind<std::io::Error>;

/// Returns the panels as an SVG file.
///
/// # Panics
/// If a panel has more than [`LINES_MAX`] lines.
#[must_use]
pub fn svg(panels: &[Panel]) -> String {
    let mut text = String::new();
    let height = SIZE.1 * panels.len() as u32;
    let area = SVGBackend::with_string(&mut text, (SIZE.0, height)).into_drawing_area();
    draw(&area, panels).expect("writing to a string can't fail");
    drop(area);
    text
}

fn draw(area: &Area<'_>, panels: &[Panel]) -> Result<(), Failed> {
    area.fill(&WHITE)?;
    for (part, panel) in area.split_evenly((panels.len(), 1)).iter().zip(panels) {
        draw_panel(area, part, panel)?;
    }
    area.present()
}

/// Draws a panel on its part of the area.
fn draw_panel(whole: &Area<'_>, part: &Area<'_>, panel: &Panel) -> Result<(), Failed> {
    assert!(panel.lines.len() <= LINES_MAX, "{} lines", panel.lines.len());
    let position = |&(x, y): &(f64, f64)| Some((panel.x.position(x)?, panel.y.position(y)?));
    let lines = panel.lines.iter().map(|line| line.points.iter().filter_map(position).collect());
    let lines: Vec<Vec<(f64, f64)>> = lines.collect();
    let x = Scale::new(&panel.x, lines.iter().flatten().map(|point| point.0));
    let y = Scale::new(&panel.y, lines.iter().flatten().map(|point| point.1));
    let text = |size: u32| (FONT, size).into_font().color(&INK);
    let mut chart = ChartBuilder::on(part)
        .caption(&panel.title, text(19))
        .margin(14)
        .margin_right(14 + NAMES_WIDTH)
        .x_label_area_size(48)
        .y_label_area_size(82)
        .build_cartesian_2d(x, y)?;
    chart
        .configure_mesh()
        .bold_line_style(GRID)
        .axis_style(INK)
        .label_style(text(14))
        .axis_desc_style(text(15))
        .x_desc(&panel.x.name)
        .y_desc(&panel.y.name)
        .draw()?;
    let mut ends = Vec::new();
    for ((number, points), line) in lines.iter().enumerate().zip(&panel.lines) {
        let colour = COLOURS[number];
        chart.draw_series(LineSeries::new(points.iter().copied(), colour.stroke_width(2)))?;
        for point in points {
            draw_mark(whole, chart.backend_coord(point), number)?;
        }
        ends.extend(points.last().map(|last| (chart.backend_coord(last), number, line)));
    }
    write_names(whole, ends)
}

/// Draws a mark, whose shape depends on the line.
fn draw_mark(area: &Area<'_>, at: (i32, i32), number: usize) -> Result<(), Failed> {
    let (x, y) = at;
    let style = COLOURS[number].filled();
    let corners: &[(i32, i32)] = match number % 4 {
        0 => return area.draw(&Circle::new(at, 4, style)),
        1 => &[(-4, -4), (4, -4), (4, 4), (-4, 4)],
        2 => &[(0, -5), (5, 4), (-5, 4)],
        _ => &[(0, -6), (6, 0), (0, 6), (-6, 0)],
    };
    let corners: Vec<(i32, i32)> = corners.iter().map(|(dx, dy)| (x + dx, y + dy)).collect();
    area.draw(&Polygon::new(corners, style))
}

/// Writes the name of each line next to its end, or lower if another name is there.
fn write_names(area: &Area<'_>, mut ends: Vec<((i32, i32), usize, &Line)>) -> Result<(), Failed> {
    ends.sort_by_key(|&((_, y), number, _)| (y, number));
    let mut free = i32::MIN;
    for ((x, y), number, line) in ends {
        let y = y.max(free);
        free = y + NAME_HEIGHT;
        let middle = Pos::new(HPos::Left, VPos::Center);
        let style = (FONT, 14).into_font().color(&COLOURS[number]).pos(middle);
        area.draw(&Text::new(line.name.clone(), (x + 12, y), style))?;
    }
    Ok(())
}

impl Scale {
    fn new(axis: &Axis, positions: impl Iterator<Item = f64>) -> Self {
        let span = axis.span(positions);
        let ticks = axis.ticks(&span);
        Self { span, ticks }
    }
}

impl Ranged for Scale {
    type FormatOption = NoDefaultFormatting;
    type ValueType = f64;

    fn map(&self, position: &f64, pixels: (i32, i32)) -> i32 {
        let share = (position - self.span.start) / (self.span.end - self.span.start);
        pixels.0 + (f64::from(pixels.1 - pixels.0) * share).round() as i32
    }

    fn key_points<Hint: KeyPointHint>(&self, _hint: Hint) -> Vec<f64> {
        self.ticks.iter().map(|tick| tick.0).collect()
    }

    fn range(&self) -> Range<f64> {
        self.span.clone()
    }
}

impl ValueFormatter<f64> for Scale {
    fn format_ext(&self, position: &f64) -> String {
        let tick = self.ticks.iter().find(|tick| tick.0 == *position);
        tick.map(|tick| tick.1.clone()).unwrap_or_default()
    }
}
