//! The web pages: the files of the folder `ui`, compiled into the binary, and the script of the [`elements`].
//!
//! The pages are at the top of that folder. The scripts and styles of a page are in a folder of their own, where `page.js`
//! begins; `likes` is the folder of `index.html`. What several pages use is in `shared`.
//!
//! Nodes and the playground of `likewise demo` serve them. The files refer to each other by relative paths only, so
//! they also work behind a proxy that adds a path prefix. This module does not depend on the node.

use std::sync::{LazyLock, OnceLock};

use axum::body::Body;
use axum::http::header::{
    CACHE_CONTROL, CONTENT_ENCODING, CONTENT_SECURITY_POLICY, CONTENT_TYPE, ETAG, HeaderName,
    REFERRER_POLICY, VARY, X_CONTENT_TYPE_OPTIONS,
};
use axum::http::{HeaderMap, HeaderValue, StatusCode};
use axum::response::{IntoResponse, Response};
use flate2::Compression;
use likewise_state::hex;
use sha2::{Digest, Sha256};

use crate::http::response::{accepts_gzip, gzip, has_tag};

pub(crate) mod elements;

/// The content security policy: pages load files from their own node only, have no inline scripts or styles, and can't
/// be framed by other sites. Forms can't be submitted without a script, so that a token never ends up in a URL.
const POLICY: &str =
    "default-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

/// The file that is served for the folder itself.
pub(crate) const INDEX: &str = "index.html";

/// One file.
struct Asset {
    name: &'static str,
    text: String,
    /// A hash of the text, for entity tags.
    hash: String,
    /// The text in gzip, once a client has asked for that.
    compressed: OnceLock<Vec<u8>>,
}

macro_rules! assets {
    ($($name:literal)*) => {
        /// The names and texts of all files.
        const TEXTS: &[(&str, &str)] = &[$(($name, include_str!(concat!("../../ui/", $name)))),*];
    };
}

// Sorted.
assets! {
    "button.html"
    "button/page.css"
    "button/page.js"
    "button/previews.js"
    "icon.svg"
    "index.html"
    "likes/bar-choice.js"
    "likes/csv.js"
    "likes/kind-totals.css"
    "likes/kind-totals.js"
    "likes/later.js"
    "likes/latest.js"
    "likes/overview.js"
    "likes/page.css"
    "likes/page.js"
    "likes/search.js"
    "likes/spreadsheet.js"
    "likes/status.js"
    "likes/top-panel.js"
    "likes/top-requests.js"
    "likes/users.js"
    "likes/welcome.css"
    "likes/welcome.js"
    "likes/worst.js"
    "playground.html"
    "playground/details.js"
    "playground/experiment.js"
    "playground/page.css"
    "playground/page.js"
    "playground/processes.js"
    "playground/stage.js"
    "playground/stories.js"
    "post.html"
    "post/clicks.js"
    "post/counter.js"
    "post/deletion.js"
    "post/lookup.js"
    "post/own.js"
    "post/page.js"
    "post/period-removal.js"
    "post/zoom.js"
    "reference.html"
    "reference/fold.js"
    "reference/page.css"
    "reference/page.js"
    "server.html"
    "server/check.js"
    "server/load.js"
    "server/metrics.js"
    "server/page.css"
    "server/page.js"
    "server/plot.js"
    "server/shards.js"
    "server/tiles.js"
    "shared/ago.js"
    "shared/api.js"
    "shared/bar-chart.js"
    "shared/base.css"
    "shared/chart.css"
    "shared/choice.js"
    "shared/client.js"
    "shared/connection.js"
    "shared/dom.js"
    "shared/emptiness.js"
    "shared/format.js"
    "shared/frame.css"
    "shared/health.js"
    "shared/kinds.js"
    "shared/like-list.js"
    "shared/link-button.js"
    "shared/link-dialog.js"
    "shared/link-settings.js"
    "shared/links.js"
    "shared/member.js"
    "shared/periods.js"
    "shared/poll.js"
    "shared/removal.js"
    "shared/settings.css"
    "shared/settings.js"
    "shared/similar.js"
    "shared/snippet.js"
    "shared/stream.js"
    "shared/subject.css"
    "shared/subject.js"
    "shared/theme.js"
    "user.html"
    "user/activity.js"
    "user/moderation.js"
    "user/page.js"
}

static ASSETS: LazyLock<Vec<Asset>> = LazyLock::new(|| {
    let asset = |(name, text): (&'static str, String)| {
        let hash = hex::encode(&Sha256::digest(&text)[..16]);
        Asset { name, text, hash, compressed: OnceLock::new() }
    };
    let files = TEXTS.iter().map(|&(name, source)| (name, served_text(name, source)));
    files.chain([(elements::FILE, elements::script())]).map(asset).collect()
});

/// What browsers get of a file. Files lose their indentation, and scripts and styles also their comments, which would slow
/// down every page. The lines of the comments stay, empty, so that an error in the browser's console has the line number
/// of the source.
fn served_text(name: &str, source: &str) -> String {
    if name == elements::CLIENT_FILE {
        return elements::client(source);
    }
    if name == elements::CLICKS_FILE {
        return elements::clicks(source);
    }
    let lines = source.lines().map(|line| if is_comment(name, line) { "" } else { line });
    let needs_indentation = lines.clone().any(|line| has_end_of_long_text(name, line));
    let lines = lines.map(|line| if needs_indentation { line } else { line.trim_start() });
    lines.flat_map(|line| elements::without_types(line).chain(["\n"])).collect()
}

/// Whether a whole line of a file is a comment.
fn is_comment(name: &str, line: &str) -> bool {
    if name.ends_with(".js") {
        return elements::is_comment(line);
    }
    let line = line.trim();
    let ends_at_line_end = line.split_once("*/").is_some_and(|(_, after)| after.is_empty());
    name.ends_with(".css") && line.starts_with("/*") && ends_at_line_end
}

/// Whether a line begins or ends a text of several lines, in which the indentation counts.
fn has_end_of_long_text(name: &str, line: &str) -> bool {
    let count = |text: &str| line.matches(text).count();
    if name.ends_with(".js") {
        return count("`") % 2 == 1;
    }
    count("<pre") != count("</pre") || count("<textarea") != count("</textarea")
}

/// The media type of a file, by its extension.
fn media_type(name: &str) -> &'static str {
    match name.rsplit_once('.').map(|(_, extension)| extension) {
        Some("html") => "text/html; charset=utf-8",
        Some("css") => "text/css; charset=utf-8",
        Some("js") => "text/javascript; charset=utf-8",
        Some("svg") => "image/svg+xml",
        // A test checks that no file gets here.
        _ => "text/plain; charset=utf-8",
    }
}

/// The response with this file, or a 304 if the headers of the request show that the browser has it. `None` if there is
/// no such file.
pub fn answer(name: &str, request: &HeaderMap) -> Option<Response> {
    let asset = ASSETS.iter().find(|asset| asset.name == name)?;
    let is_compressed = accepts_gzip(request);
    // A strong tag stands for exact bytes, so each encoding needs its own.
    let tag = format!("\"{}{}\"", asset.hash, if is_compressed { "-gzip" } else { "" });
    let mut response = if has_tag(request, &tag) {
        StatusCode::NOT_MODIFIED.into_response()
    } else if is_compressed {
        let bytes = asset.compressed.get_or_init(|| gzip(&asset.text, Compression::default()));
        let mut response = Response::new(Body::from(bytes.as_slice()));
        response.headers_mut().insert(CONTENT_ENCODING, HeaderValue::from_static("gzip"));
        response
    } else {
        Response::new(Body::from(asset.text.as_str()))
    };
    let headers = response.headers_mut();
    let tag = HeaderValue::from_str(&tag).expect("a tag is printable ASCII");
    headers.insert(ETAG, tag);
    let fixed: [(HeaderName, &'static str); 6] = [
        (CONTENT_TYPE, media_type(name)),
        // Browsers revalidate each file, so that after an upgrade no page runs with an old script.
        (CACHE_CONTROL, "no-cache"),
        (VARY, "accept-encoding"),
        (CONTENT_SECURITY_POLICY, POLICY),
        (X_CONTENT_TYPE_OPTIONS, "nosniff"),
        // The URL of a page contains the name of a post.
        (REFERRER_POLICY, "no-referrer"),
    ];
    for (name, value) in fixed {
        headers.insert(name, HeaderValue::from_static(value));
    }
    Some(response)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::path::Path;

    use super::*;

    /// The size of a page with all files that it loads, in bytes. Larger pages load slowly on phones.
    const PAGE_BYTES_MAX: usize = 100_000;

    /// The API reference, which a test generates. Browsers get its long text compressed, so that text does not count.
    const REFERENCE: &str = "reference.html";

    /// The files that a file names after one of these marks, by their paths from the folder `ui`.
    fn named_by(name: &str, text: &str, marks: &[&str]) -> Vec<String> {
        let folder = name.rsplit_once('/').map(|(folder, _)| folder);
        let rests = marks.iter().flat_map(|mark| text.split(mark).skip(1));
        let targets = rests.map(|rest| rest.split(['"', '?', '#']).next().unwrap());
        let from_top = |target: &str| match (folder, target.strip_prefix("../")) {
            (Some(_), Some(path)) => path.to_owned(),
            (Some(folder), None) if target.starts_with("./") => format!("{folder}{}", &target[1..]),
            _ => target.to_owned(),
        };
        targets.map(from_top).collect()
    }

    /// The page and all files that it loads, directly or through other files. Links to other pages don't count, and
    /// neither do scripts that the page loads only when it needs them, with `import()`.
    fn loads(page: &str) -> BTreeSet<&'static str> {
        let mut loaded = BTreeSet::new();
        let mut found: Vec<_> = TEXTS.iter().filter(|(name, _)| *name == page).collect();
        while let Some((name, text)) = found.pop() {
            if loaded.insert(*name) {
                let named = named_by(name, text, &["src=\"", "href=\"", "from \""]);
                let files = TEXTS.iter().filter(|(name, _)| !name.ends_with(".html"));
                found.extend(files.filter(|(name, _)| named.iter().any(|named| named == name)));
            }
        }
        loaded
    }

    /// The paths of the files in a folder and in the folders below it, each after `prefix`.
    fn files_in(folder: &Path, prefix: &str) -> BTreeSet<String> {
        let mut files = BTreeSet::new();
        for entry in std::fs::read_dir(folder).unwrap().map(Result::unwrap) {
            let name = format!("{prefix}{}", entry.file_name().to_str().unwrap());
            if entry.path().is_dir() {
                files.extend(files_in(&entry.path(), &format!("{name}/")));
            } else {
                files.insert(name);
            }
        }
        files
    }

    #[test]
    fn the_table_lists_exactly_the_files_of_the_folder() {
        let files = files_in(&Path::new(env!("CARGO_MANIFEST_DIR")).join("ui"), "");
        let table: BTreeSet<String> = TEXTS.iter().map(|(name, _)| (*name).to_owned()).collect();
        assert_eq!(files, table, "add the file to the table in src/http/assets.rs");
        assert!(TEXTS.is_sorted(), "keep the table sorted");
        let known = |name: &&str| media_type(name) != media_type("x.txt");
        assert!(TEXTS.iter().map(|(name, _)| name).all(known), "add its extension to `media_type`");
    }

    #[test]
    fn styles_and_pages_lose_only_what_a_browser_ignores() {
        let style = "/* All. */\n* {\n  /* a */ margin: 0; /* b */\n}\n";
        assert_eq!(served_text("a.css", style), "\n* {\n/* a */ margin: 0; /* b */\n}\n");
        assert_eq!(served_text("a.html", "<p>\n  <pre> a</pre>\n"), "<p>\n<pre> a</pre>\n");
        let page = "<pre>a\n  b</pre>\n";
        assert_eq!(served_text("a.html", page), page);
    }

    #[test]
    fn every_page_is_small_including_the_files_that_it_loads() {
        let dashboard = loads(INDEX);
        for name in ["shared/base.css", "likes/page.js", "shared/client.js", "icon.svg"] {
            assert!(dashboard.contains(name), "{dashboard:?}");
        }
        for (page, _) in TEXTS.iter().filter(|(name, _)| name.ends_with(".html")) {
            let loaded = loads(page);
            let handwritten = ASSETS.iter().filter(|asset| asset.name != REFERENCE);
            let assets = handwritten.filter(|asset| loaded.contains(asset.name));
            let bytes: usize = assets.map(|asset| asset.text.len()).sum();
            assert!(bytes < PAGE_BYTES_MAX, "{page} loads {bytes} bytes: {loaded:?}");
        }
    }

    /// Each page has its own copy of the frame, because the pages are plain files.
    #[test]
    fn all_pages_of_a_node_have_the_same_frame() {
        let frame_of = |page: &str| {
            let (_, rest) = page.split_once("<header class=\"frame\">")?;
            let (frame, _) = rest.split_once("</header>")?;
            Some(frame.replace(" aria-current=\"page\"", "").replace(" aria-current=\"true\"", ""))
        };
        let (_, index) = TEXTS.iter().find(|(name, _)| *name == INDEX).unwrap();
        let frame = frame_of(index).unwrap();
        for (name, page) in TEXTS {
            if name.ends_with(".html") && *name != "playground.html" {
                assert_eq!(frame_of(page).as_ref(), Some(&frame), "{name}");
            }
        }
    }

    /// Other hosts are unreachable in a cluster without internet access, and the policy blocks inline code.
    #[test]
    fn no_file_refers_to_another_host_or_has_inline_code_or_style() {
        let mut offences = Vec::new();
        for Asset { name, text, .. } in ASSETS.iter() {
            // An XML namespace and an example of an address, which browsers don't load.
            let text = text.replace("http://www.w3.org/2000/svg", "");
            let text = text.replace("https://example.com", "");
            for mark in [
                "://",
                "eval(",
                "new Function",
                "setTimeout(\"",
                "innerHTML",
                "src=\"//",
                "@import",
            ] {
                if text.contains(mark) {
                    offences.push(format!("{name}: {mark}"));
                }
            }
            if !name.ends_with(".html") {
                continue;
            }
            for mark in
                ["<style", " style=", "<base", "javascript:", " onclick", " onload", " onsubmit"]
            {
                if text.contains(mark) {
                    offences.push(format!("{name}: {mark}"));
                }
            }
            for script in text.split("<script").skip(1) {
                let (attributes, rest) = script.split_once('>').unwrap();
                if !attributes.contains("src=\"") || !rest.starts_with("</script>") {
                    offences.push(format!("{name}: an inline script"));
                }
            }
        }
        assert!(offences.is_empty(), "{offences:#?}");
    }

    /// So the same paths work under `/ui/` and behind a proxy that adds a prefix.
    #[test]
    fn files_refer_to_existing_files_by_relative_paths() {
        let mut wrong = Vec::new();
        for (name, text) in TEXTS {
            for target in named_by(name, text, &["src=\"", "href=\"", "from \"", "import(\""]) {
                let is_api = target.starts_with("../") && !target.starts_with("../ui");
                let is_file = TEXTS.iter().any(|(name, _)| *name == target);
                let is_template = target.contains("${");
                if !(target.is_empty() || target == "./" || is_api || is_file || is_template) {
                    wrong.push(format!("{name}: {target}"));
                }
            }
        }
        assert!(wrong.is_empty(), "{wrong:#?}");
    }

    #[test]
    fn a_script_imports_only_from_its_own_folder_and_from_shared() {
        for (name, text) in TEXTS {
            let Some((folder, _)) = name.split_once('/') else { continue };
            for target in named_by(name, text, &["from \"", "import(\""]) {
                let Some((target_folder, _)) = target.split_once('/') else { continue };
                assert!(
                    [folder, "shared", ".."].contains(&target_folder),
                    "{name} imports {target}"
                );
            }
        }
    }
}
