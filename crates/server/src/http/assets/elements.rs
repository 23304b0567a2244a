//! The script that defines `<like-button>` and `<like-reactions>`: the modules of the TypeScript package, joined.
//!
//! One file needs one request and no further route for other origins, and a site can keep a copy of it. Joining the
//! modules here keeps Node.js out of the build. The folder `elements` is a link into `clients/typescript`.
//!
//! The node's own pages use a few of the same modules, which are joined in the same way into `ui/shared/client.js` and
//! `ui/post/clicks.js`.

/// The name of the script.
pub(crate) const FILE: &str = "like-button.js";

/// The name of the file through which the pages import modules.
pub(super) const CLIENT_FILE: &str = "shared/client.js";

/// The number of modules, from the start of the table, that the pages need.
const CLIENT_MODULES: usize = 7;

/// The name of the file through which the pages with buttons import the rule for clicks.
pub(super) const CLICKS_FILE: &str = "post/clicks.js";

/// The modules of [`CLICKS_FILE`].
const CLICKS_MODULES: [&str; 3] = ["kind.js", "knowledge.js", "clicks.js"];

/// What those modules need of `connection.js`. With a copy of that class, they would not recognize the errors of the pages.
const CLICKS_IMPORT: &str = "import { LikewiseError } from \"../shared/client.js\";\n";

macro_rules! modules {
    ($($name:literal)*) => {
        /// The names and texts of the modules.
        const MODULES: &[(&str, &str)] =
            &[$(($name, include_str!(concat!("../../../elements/", $name)))),*];
    };
}

// Each module follows those that it imports.
modules! {
    "kind.js"
    "failures.js"
    "nodes.js"
    "urls.js"
    "connection.js"
    "records.js"
    "events.js"
    "address.js"
    "origin.js"
    "errors.js"
    "page.js"
    "post.js"
    "counts.js"
    "storage.js"
    "visitor.js"
    "jwt.js"
    "token.js"
    "login.js"
    "session.js"
    "tally.js"
    "knowledge.js"
    "clicks.js"
    "offline.js"
    "outbox.js"
    "replay.js"
    "choice.js"
    "subscription.js"
    "schedule.js"
    "style.js"
    "still.js"
    "render.js"
    "labels.js"
    "settings.js"
    "define.js"
    "element.js"
    "button.js"
    "reactions.js"
    "like-button.js"
}

const HEADER: &str = concat!(
    "// <like-button> and <like-reactions> of Likewise ",
    env!("CARGO_PKG_VERSION"),
    ". License: MIT OR Apache-2.0. Source: clients/typescript.\n"
);

/// The text of the script.
pub(super) fn script() -> String {
    HEADER.to_owned() + &join(MODULES)
}

/// The text of [`CLIENT_FILE`]: the modules that the file imports, and then the file's own `source`.
pub(super) fn client(source: &str) -> String {
    join(&MODULES[..CLIENT_MODULES]) + &join(&[(CLIENT_FILE, source)])
}

/// The text of [`CLICKS_FILE`], in the same way.
pub(super) fn clicks(source: &str) -> String {
    let modules = MODULES.iter().copied().filter(|(name, _)| CLICKS_MODULES.contains(name));
    let modules: Vec<_> = modules.chain([(CLICKS_FILE, source)]).collect();
    CLICKS_IMPORT.to_owned() + &join(&modules)
}

fn join(modules: &[(&str, &str)]) -> String {
    // The only texts of several lines are styles, in which indentation means nothing either.
    let code = lines(modules).map(str::trim_start).filter(|line| !line.is_empty());
    let end = |line: &str| if line.ends_with([';', ',', '{']) { "" } else { "\n" };
    code.flat_map(|line| without_types(line).chain([end(line)])).collect()
}

/// The parts of a line around its comments, such as that in `/** @type {Error} */ (error)`.
pub(super) fn without_types(line: &str) -> impl Iterator<Item = &str> {
    let mut parts = line.split("/** @");
    let first = parts.next();
    let after_comments = parts.filter_map(|part| Some(part.split_once("*/")?.1.trim_start()));
    first.into_iter().chain(after_comments)
}

/// The lines of code of these modules.
fn lines<'a>(modules: &[(&str, &'a str)]) -> impl Iterator<Item = &'a str> {
    modules.iter().flat_map(|&(_, text)| text.lines()).filter_map(joined)
}

/// Whether a line of JavaScript is a comment, or a part of a `/** … */` comment.
pub(super) fn is_comment(line: &str) -> bool {
    let code = line.trim_start();
    code == "*" || ["//", "/**", "* ", "*/"].iter().any(|start| code.starts_with(start))
}

/// What is left of a line in the script. Only `export { … }` still exports. Comments go, because with the types in them
/// they are a third of the modules.
fn joined(line: &str) -> Option<&str> {
    if is_comment(line) || line.starts_with("import ") {
        return None;
    }
    if line.starts_with("export {") {
        return Some(line);
    }
    Some(line.strip_prefix("export ").unwrap_or(line))
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;
    use std::path::Path;

    use super::*;
    use crate::http::assets::TEXTS;

    #[test]
    fn the_table_lists_exactly_the_modules_of_the_folder() {
        let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("elements");
        let names = std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().file_name());
        let files: BTreeSet<String> = names.map(|name| name.into_string().unwrap()).collect();
        let table: BTreeSet<String> = MODULES.iter().map(|(name, _)| (*name).to_owned()).collect();
        assert_eq!(files, table, "add the module to the table in src/http/assets/elements.rs");
    }

    #[test]
    fn an_import_takes_one_line_and_names_an_earlier_module() {
        for (place, (name, text)) in MODULES.iter().enumerate() {
            for line in text.lines().filter(|line| line.starts_with("import ")) {
                let is_from = |(from, _): &(&str, &str)| line.ends_with(&format!("\"./{from}\";"));
                assert!(MODULES[..place].iter().any(is_from), "{name}: {line}");
                assert!(line.starts_with("import { ") && !line.contains(" as "), "{name}: {line}");
            }
        }
    }

    #[test]
    fn the_client_of_the_pages_contains_the_modules_that_it_imports() {
        let (_, source) = TEXTS.iter().find(|(name, _)| *name == CLIENT_FILE).unwrap();
        for line in source.lines().filter(|line| line.starts_with("import ")) {
            let is_from = |(from, _): &(&str, &str)| line.ends_with(&format!("/{from}\";"));
            assert!(MODULES[..CLIENT_MODULES].iter().any(is_from), "raise CLIENT_MODULES: {line}");
        }
    }

    #[test]
    fn the_clicks_of_the_pages_have_all_that_their_modules_import() {
        for (name, text) in MODULES.iter().filter(|(name, _)| CLICKS_MODULES.contains(name)) {
            for line in text.lines().filter(|line| line.starts_with("import ")) {
                let is_from = |from: &&str| line.ends_with(&format!("\"./{from}\";"));
                let is_shared = line.replace("./connection.js", &format!("../{CLIENT_FILE}"))
                    == CLICKS_IMPORT.trim();
                assert!(is_shared || CLICKS_MODULES.iter().any(is_from), "{name}: {line}");
            }
        }
    }

    #[test]
    fn no_code_is_dropped_with_a_comment() {
        for (name, text) in MODULES.iter().chain(TEXTS).filter(|(name, _)| name.ends_with(".js")) {
            for line in text.lines().filter(|line| joined(line).is_none()) {
                let after = line.split_once("*/").map_or("", |(_, after)| after);
                assert!(after.is_empty(), "{name}: put the comment on its own line: {line}");
            }
        }
    }

    /// The script joins lines, so such a comment would take the next line along.
    #[test]
    fn no_comment_follows_code() {
        for line in lines(MODULES) {
            assert!(!line.contains(" // "), "put the comment on its own line: {line}");
        }
    }

    /// Of two functions with one name, the script would have only the later one.
    #[test]
    fn top_level_names_are_unique() {
        let keywords =
            ["const ", "let ", "class ", "function ", "async function ", "async function* "];
        let mut names = BTreeSet::new();
        for line in lines(MODULES) {
            let Some(rest) = keywords.iter().find_map(|word| line.strip_prefix(word)) else {
                continue;
            };
            let name = rest.split([' ', '(']).next().unwrap();
            assert!(names.insert(name), "two modules define {name}");
        }
        assert!(names.contains("LikeButton") && names.contains("streamEvents"), "{names:?}");
    }

    #[test]
    fn the_script_exports_only_the_elements() {
        let script = script();
        let statements = script.split(['\n', ';']);
        let exports: Vec<_> = statements.filter(|text| text.starts_with("export")).collect();
        assert_eq!(exports, ["export { LikeButton, LikeReactions }"]);
    }
}
