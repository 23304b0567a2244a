//! Tests of the plots.

use likewise_bench::{Axis, Line, Panel, svg};

fn panel(points: &[(f64, f64)]) -> Panel {
    Panel {
        title: "Growth & <time>".to_owned(),
        x: Axis::logarithmic("nodes"),
        y: Axis::logarithmic("milliseconds"),
        lines: vec![
            Line::new("median", points.iter().copied()),
            Line::new("maximum", points.iter().map(|&(x, y)| (x, 2.0 * y))),
        ],
    }
}

#[test]
fn a_plot_has_a_title_labels_and_a_white_background() {
    let text = svg(&[panel(&[(3.0, 0.4), (1_000.0, 9_000.0)])]);
    for word in ["Growth &amp; &lt;time&gt;", "nodes", "milliseconds", "median", "maximum", "1,000"]
    {
        assert!(text.contains(word), "no {word:?} in {text}");
    }
    let background = text.lines().nth(1).expect("the file has elements");
    assert!(background.starts_with("<rect") && background.contains("#FFFFFF"), "{background}");
    assert!(text.ends_with("</svg>\n"));
}

#[test]
fn plots_are_deterministic() {
    let points = [(3.0, 0.4), (10.0, 0.5)];
    assert_eq!(svg(&[panel(&points)]), svg(&[panel(&points)]));
    assert_ne!(svg(&[panel(&points)]), svg(&[panel(&points[..1])]));
}

#[test]
fn a_plot_may_have_no_points() {
    assert!(svg(&[panel(&[]), panel(&[(0.0, -1.0)])]).contains("nodes"));
}
