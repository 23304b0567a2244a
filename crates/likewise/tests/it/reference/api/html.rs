//! Turns the Markdown of the reference into the web page that each node serves.
//!
//! Tables become lists of definitions, which fit on a phone. Each route becomes a section with two columns: the text and
//! the example.

use std::collections::BTreeSet;

use likewise_tidy::anchor;
use pulldown_cmark::{CodeBlockKind, Event, HeadingLevel, Options, Parser, Tag, TagEnd, html};

use super::markdown::{ERRORS_PAGE, EXAMPLE};
use crate::reference::UPDATE;

/// The page, with the places `{update}`, `{navigation}` and `{content}`.
const FRAME: &str = include_str!("frame.html");

const METHODS: [&str; 4] = ["GET", "PUT", "POST", "DELETE"];

/// The page while it is written.
#[derive(Default)]
struct Page<'a> {
    events: Vec<Event<'a>>,
    navigation: String,
    ids: BTreeSet<String>,
    /// The ids to which links point.
    targets: BTreeSet<String>,
    is_in_route: bool,
}

/// The web page with this content.
///
/// # Panics
/// If a link would not work on a node.
pub(super) fn page(markdown: &str) -> String {
    let events: Vec<_> = Parser::new_ext(markdown, Options::ENABLE_TABLES).collect();
    let mut page = Page::default();
    let mut rest = events.as_slice();
    while !rest.is_empty() {
        rest = &rest[page.add(rest)..];
    }
    page.end_route();
    let broken: Vec<_> = page.targets.difference(&page.ids).collect();
    assert!(broken.is_empty(), "the reference links to headings that it lacks: {broken:?}");
    let mut content = String::new();
    html::push_html(&mut content, page.events.into_iter());
    let frame = FRAME.replace("{update}", UPDATE).replace("{navigation}", &page.navigation);
    frame.replace("{content}", &content)
}

fn escaped(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;")
}

/// The method and the path, if this code is a route.
fn route(code: &str) -> Option<(&str, &str)> {
    code.split_once(' ').filter(|(method, _)| METHODS.contains(method))
}

fn badge(method: &str) -> String {
    format!("<b class=\"{}\">{method}</b>", method.to_lowercase())
}

/// A response, with its head and the names of its fields set off from the values.
fn highlighted(response: &str) -> String {
    let (head, body) = response.split_once("\n\n").unwrap_or((response, ""));
    let mut html = format!("<b>{}</b>", escaped(head.trim_end()));
    let body = escaped(body.trim_end());
    let mut pieces = body.split("\":").peekable();
    while let Some(piece) = pieces.next() {
        match piece.rsplit_once('"').filter(|_| pieces.peek().is_some()) {
            Some((before, name)) => html += &format!("{before}<i>\"{name}\"</i>:"),
            None => html += piece,
        }
    }
    html
}

impl<'a> Page<'a> {
    fn push(&mut self, html: impl Into<String>) {
        let html: String = html.into();
        self.events.push(Event::Html(html.into()));
    }

    /// Adds the first of these events, or the element that begins with that event. Returns the number of events used.
    fn add(&mut self, events: &[Event<'a>]) -> usize {
        use Event::{Code, End, Start, Text};
        match events {
            [Start(Tag::Heading { level, .. }), Text(title), End(_), after @ ..] => {
                let method = match after {
                    [Start(Tag::Paragraph), Code(code), End(_), ..] => route(code),
                    _ => None,
                };
                self.add_heading(*level, title, method.map(|(method, _)| method));
                return 3;
            }
            [Start(Tag::Heading { .. }), title, ..] => {
                panic!("remove the markup from the heading {title:?}")
            }
            [Start(Tag::Paragraph), Code(code), End(_), ..] if route(code).is_some() => {
                let (method, path) = route(code).unwrap();
                self.push(format!(
                    "<p class=\"route\">{} <code>{path}</code></p>\n",
                    badge(method)
                ));
                return 3;
            }
            [Start(Tag::CodeBlock(CodeBlockKind::Fenced(language))), Text(code), End(_), ..] => {
                self.push(match &**language {
                    "http" => format!("<pre class=\"response\">{}</pre>\n", highlighted(code)),
                    _ => format!("<pre>{}</pre>\n", escaped(code.trim_end())),
                });
                return 3;
            }
            [Start(Tag::Link { dest_url, .. }), label, ..] => self.add_link(dest_url, label),
            [Start(Tag::Table(columns)), ..] => return self.add_table(columns.len(), events),
            [End(TagEnd::Link), ..] => self.push("</a>"),
            _ => self.events.push(events[0].clone()),
        }
        1
    }

    fn end_route(&mut self) {
        if std::mem::take(&mut self.is_in_route) {
            self.push("</div></section>\n");
        }
    }

    /// Adds a heading. `method` is that of the route that begins with the heading.
    fn add_heading(&mut self, level: HeadingLevel, title: &str, method: Option<&str>) {
        // The headings of the parts of a route repeat, so they get no id.
        if level == HeadingLevel::H4 {
            if title == EXAMPLE {
                self.push("</div><div class=\"example\">\n");
            }
            return self.push(format!("<h4>{title}</h4>\n"));
        }
        let id = anchor(title);
        assert!(self.ids.insert(id.clone()), "the reference has the heading {title:?} twice");
        if level <= HeadingLevel::H3 {
            self.end_route();
        }
        let heading = format!("<{level} id=\"{id}\">{title}</{level}>\n");
        if let Some(method) = method {
            self.navigation +=
                &format!("<li><a href=\"#{id}\">{} {title}</a></li>\n", badge(method));
            self.is_in_route = true;
            return self.push(format!("<section>{heading}<div>\n"));
        }
        if level == HeadingLevel::H2 {
            self.navigation += &format!("<li class=\"topic\"><a href=\"#{id}\">{title}</a></li>\n");
        }
        self.push(heading);
    }

    fn add_link(&mut self, target: &str, label: &Event<'_>) {
        let target = match (target, label) {
            (ERRORS_PAGE, Event::Code(slug)) => format!("../problems/{slug}"),
            ("../openapi.json", _) => target.to_owned(),
            _ => {
                let id = target.strip_prefix('#');
                let id = id.unwrap_or_else(|| panic!("a node does not serve the link {target}"));
                self.targets.insert(id.to_owned());
                target.to_owned()
            }
        };
        self.push(format!("<a href=\"{target}\">"));
    }

    /// Adds the table with which the events begin, and returns the number of its events. The last cell of a row is the
    /// definition, and the cells before it are the term.
    fn add_table(&mut self, columns: usize, events: &[Event<'a>]) -> usize {
        let position = |end| events.iter().position(|event| *event == Event::End(end)).unwrap();
        let mut at = position(TagEnd::TableHead) + 1;
        let end = position(TagEnd::Table);
        let mut column = 0;
        self.push("<dl>\n");
        while at < end {
            let mut used = 1;
            match &events[at] {
                Event::Start(Tag::TableRow) => column = 0,
                Event::Start(Tag::TableCell) => {
                    column += 1;
                    self.push(match column {
                        1 => "<dt>",
                        _ if column == columns => "</dt><dd>",
                        _ => " <small>",
                    });
                }
                Event::End(TagEnd::TableCell) if 1 < column && column < columns => {
                    self.push("</small>");
                }
                Event::End(TagEnd::TableCell) => {}
                Event::End(TagEnd::TableRow) => self.push("</dd>\n"),
                _ => used = self.add(&events[at..]),
            }
            at += used;
        }
        self.push("</dl>\n");
        end + 1
    }
}
