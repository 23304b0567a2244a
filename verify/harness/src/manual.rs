//! The code blocks of the manual, for the tests that run them as they are printed.

/// The blocks of a language, such as `sh`, in the order of the text.
pub fn blocks<'a>(text: &'a str, language: &'a str) -> impl Iterator<Item = &'a str> {
    let fenced = text.split("```").skip(1).step_by(2);
    fenced.filter_map(move |block| block.strip_prefix(language)?.strip_prefix('\n'))
}

/// The blocks of a language between a heading, such as `### Erasing spammers`, and the end of the page.
pub fn blocks_after<'a>(
    page: &'a str,
    heading: &str,
    language: &'a str,
) -> impl Iterator<Item = &'a str> {
    let (_, rest) = page.split_once(&format!("{heading}\n")).expect("the page has the heading");
    blocks(rest, language)
}
