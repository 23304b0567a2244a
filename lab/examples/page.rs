//! Makes the lab: one HTML file that needs no server.
//!
//! `cargo run -p likewise-lab --example page -- MODULE.wasm PAGE.html`, or `make lab`.
//!
//! The page is that of the playground, with other nodes. Browsers load no modules for a page that was opened from a
//! file. So each script becomes a `data:` URL, and an import map says which name belongs to which.

use std::collections::BTreeMap;
use std::error::Error;
use std::fs;
use std::num::NonZero;
use std::path::{Path, PathBuf};

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use percent_encoding::{AsciiSet, CONTROLS, utf8_percent_encode};
use zopfli::{Format, Options};

/// The text before the path of an imported script.
const IMPORT: &str = " from \"";

/// What can't stand for itself in a URL within a script element. Base64 would take more room.
const ESCAPED: &AsciiSet = &CONTROLS.add(b'%').add(b'#').add(b'<');

fn main() -> Result<(), Box<dyn Error>> {
    let arguments: Vec<PathBuf> = std::env::args_os().skip(1).map(PathBuf::from).collect();
    let [module, page] = &arguments[..] else {
        return Err("usage: page MODULE.wasm PAGE.html".into());
    };
    let lab = Path::new(env!("CARGO_MANIFEST_DIR"));
    let ui = lab.join("../crates/server/ui");

    // More iterations save only a kilobyte.
    let options = Options { iteration_count: NonZero::<u64>::MIN, ..Options::default() };
    let mut packed = Vec::new();
    zopfli::compress(options, Format::Gzip, &*fs::read(module)?, &mut packed)?;
    let module = STANDARD.encode(packed);

    let mut scripts = BTreeMap::new();
    collect(&lab.join("page/lab.js"), &mut scripts)?;
    let url =
        |text: &String| format!("data:text/javascript,{}", utf8_percent_encode(text, ESCAPED));
    let imports: BTreeMap<&String, String> =
        scripts.iter().map(|(name, text)| (name, url(text))).collect();
    let imports = serde_json::json!({ "imports": imports });

    let read = |name: &str| fs::read_to_string(ui.join(name));
    let icon = format!("data:image/svg+xml;base64,{}", STANDARD.encode(read("icon.svg")?));
    let styles = fs::read_to_string(lab.join("page/lab.css"))?;
    let mut html = read("playground.html")?;
    for (old, new) in [
        (
            "<title>Playground · Likewise</title>",
            "<title>How likes survive a split · Likewise</title>".to_owned(),
        ),
        ("href=\"icon.svg\"", format!("href=\"{icon}\"")),
        (
            "<link rel=\"stylesheet\" href=\"shared/base.css\">",
            format!("<style>\n{}</style>", read("shared/base.css")?),
        ),
        (
            "<link rel=\"stylesheet\" href=\"playground/page.css\">",
            format!("<style>\n{}\n{styles}</style>", read("playground/page.css")?),
        ),
        (
            "<script src=\"shared/theme.js\"></script>",
            format!("<script>\n{}</script>", read("shared/theme.js")?),
        ),
        (
            "<script type=\"module\" src=\"playground/page.js\"></script>",
            format!(
                "<script type=\"text/plain\" id=\"module\">{module}</script>\n\
                 <script type=\"importmap\">{imports}</script>\n\
                 <script type=\"module\">import \"lab.js\";</script>"
            ),
        ),
        (
            "Playground: real nodes, real faults",
            "The real protocol, in a simulated cluster".to_owned(),
        ),
    ] {
        if html.matches(old).count() != 1 {
            return Err(format!("playground.html must have this once: {old}").into());
        }
        html = html.replace(old, &new);
    }
    if let Some(folder) = page.parent() {
        fs::create_dir_all(folder)?;
    }
    fs::write(page, &html)?;
    println!("{}: {} kB", page.display(), html.len() / 1_000);
    Ok(())
}

/// Collects a script and all that it imports, by name, with names instead of paths in the imports.
fn collect(path: &Path, scripts: &mut BTreeMap<String, String>) -> Result<(), Box<dyn Error>> {
    let name = path.file_name().and_then(|name| name.to_str()).ok_or("a script has no name")?;
    if scripts.contains_key(name) {
        return Ok(());
    }
    let text = fs::read_to_string(path).map_err(|error| format!("{}: {error}", path.display()))?;
    scripts.insert(name.to_owned(), String::new());
    let text = shortened(&text);
    let mut parts = text.split(IMPORT);
    let mut linked = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        let (import, rest) = part.split_once('"').ok_or("an import has no end")?;
        let imported = import.rsplit('/').next().unwrap_or(import);
        linked += &format!("{IMPORT}{imported}\"{rest}");
        collect(&path.with_file_name("").join(import), scripts)?;
    }
    scripts.insert(name.to_owned(), linked);
    Ok(())
}

/// A script without indentation and line comments. This would change a string of several lines: the lab has none.
fn shortened(script: &str) -> String {
    let lines = script.lines().map(str::trim_start);
    lines.filter(|line| !line.is_empty() && !line.starts_with("//")).collect::<Vec<_>>().join("\n")
}
