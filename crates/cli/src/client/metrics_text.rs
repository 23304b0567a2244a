//! A parser for the text of `/metrics`: the subset of OpenMetrics that a node uses.

/// The maximum number of lines. A node has a few hundred, and a few more per peer; further ones are ignored.
const LINES_MAX: usize = 20_000;

/// One sample.
#[derive(Clone, Debug, PartialEq)]
pub struct Line<'a> {
    /// The name of the metric.
    pub name: &'a str,
    labels: Vec<(&'a str, String)>,
    /// Its value.
    pub value: f64,
}

impl Line<'_> {
    /// The value of a label; empty if it is missing, as in Prometheus.
    pub fn label(&self, name: &str) -> &str {
        let found = self.labels.iter().find(|(label, _)| *label == name);
        found.map_or("", |(_, value)| value)
    }
}

/// All samples of a text. Comments and invalid lines are skipped.
pub fn parse(text: &str) -> impl Iterator<Item = Line<'_>> {
    text.lines().take(LINES_MAX).filter_map(line)
}

fn line(text: &str) -> Option<Line<'_>> {
    if text.starts_with('#') {
        return None;
    }
    let name_end = text.find(['{', ' '])?;
    let (name, rest) = text.split_at(name_end);
    let (labels, rest) = match rest.strip_prefix('{') {
        Some(rest) => labels(rest)?,
        None => (Vec::new(), rest),
    };
    // A timestamp and an exemplar can follow the value.
    let value = rest.split_whitespace().next()?.parse().ok()?;
    (!name.is_empty()).then_some(Line { name, labels, value })
}

/// The labels up to the closing brace, and the rest of the line.
fn labels(mut rest: &str) -> Option<(Vec<(&str, String)>, &str)> {
    let mut labels = Vec::new();
    loop {
        if let Some(after) = rest.strip_prefix('}') {
            return Some((labels, after));
        }
        let (name, after) = rest.split_once("=\"")?;
        let (value, after) = quoted(after)?;
        labels.push((name, value));
        rest = after.strip_prefix(',').unwrap_or(after);
    }
}

/// A label value up to its closing quote, and the rest of the line.
fn quoted(text: &str) -> Option<(String, &str)> {
    let mut value = String::new();
    let mut chars = text.char_indices();
    while let Some((index, c)) = chars.next() {
        match c {
            '"' => return Some((value, &text[index + 1..])),
            '\\' => value.push(match chars.next()?.1 {
                'n' => '\n',
                other => other,
            }),
            _ => value.push(c),
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_sample_has_a_name_labels_and_a_value() {
        let text = "# TYPE a counter\na_total 3\nb{x=\"1\",y=\"q\\\"}\\\\\\n\"} 2.5 1700 # {t=\"z\"} 1\n# EOF\n";
        let lines: Vec<_> = parse(text).collect();
        assert_eq!((lines[0].name, lines[0].value, lines[0].label("x")), ("a_total", 3.0, ""));
        assert_eq!((lines[1].name, lines[1].value), ("b", 2.5));
        assert_eq!((lines[1].label("x"), lines[1].label("y")), ("1", "q\"}\\\n"));
        assert_eq!(lines.len(), 2);
    }

    #[test]
    fn the_last_bucket_is_unbounded() {
        let lines: Vec<_> = parse("d_bucket{le=\"+Inf\"} 7").collect();
        assert_eq!((lines[0].label("le"), lines[0].value), ("+Inf", 7.0));
        assert_eq!(lines[0].label("le").parse::<f64>(), Ok(f64::INFINITY));
    }

    #[test]
    fn invalid_lines_are_skipped() {
        for text in [
            "",
            " ",
            "a",
            "a{",
            "a{b",
            "a{b=\"",
            "a{b=\"c\"",
            "a{b=\"c\"}",
            "a x",
            "{} 1",
            "a{b=\"\\",
        ] {
            assert_eq!(parse(text).count(), 0, "{text:?}");
        }
        assert_eq!(parse(&"a 1\n".repeat(LINES_MAX + 1)).count(), LINES_MAX);
    }
}
