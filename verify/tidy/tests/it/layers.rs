//! The parts of each crate in `crates/`, and those of `lab`, import in one direction.
//!
//! A part is a module that the crate's `lib.rs` declares, together with all files in the folder of that module. The test
//! reads each file to its end, and skips only comments and the code of tests.

use std::collections::{BTreeMap, BTreeSet};

use super::tidy::{assert_none, files, root};

/// The crates and modules that declare their parts from the lowest to the highest. The others use the reading order.
const ORDERED: [&str; 8] =
    ["state", "replica", "archive", "archive/follow", "keeper", "import", "cli", "cli/bulk"];

/// The modules whose inside is checked too: each of these modules, and each module below it, is treated like a crate.
const NESTED_MODULES: [&str; 7] = [
    "crates/archive/src/follow",
    "crates/cli/src/backup",
    "crates/cli/src/bulk",
    "crates/cli/src/commands",
    "crates/cli/src/consumers.rs",
    "crates/cli/src/restore",
    "crates/server/src/http.rs",
];

/// The parts that are commands, for each parent that has such parts. What commands share belongs into another part.
const COMMANDS: [(&str, &[&str]); 3] = [
    (
        "cli",
        &[
            "import",
            "export",
            "backup",
            "restore",
            "undo",
            "merge",
            "remove",
            "consumers",
            "load",
            "top",
        ],
    ),
    ("cli/commands", &["reads", "delete", "erase", "watch", "members", "check", "shards"]),
    ("cli/consumers", &["changes", "mirror"]),
];

/// The crates that a crate must not depend on, not even through other crates.
const UNKNOWN_CRATES: [(&str, &[&str]); 3] = [
    ("config", &["cli"]),
    ("archive", &["args", "cli", "node", "server"]),
    ("cli", &["node", "server"]),
];

/// The parts that still import each other in a circle. A cycle may get smaller or vanish, but none may be added.
const KNOWN_CYCLES: &[&str] = &[
    "access: anonymous denial jwt",
    "access: provider reload",
    "changes: question scan",
    "demo: front proxy",
    "journal: disk error small_file store",
];

/// The parts of a crate or of a nested module, and their imports.
struct Parent {
    /// Such as `cli` or `cli/backup`.
    name: String,
    /// In the order of their declarations.
    parts: Vec<String>,
    imports: Vec<Import>,
}

/// A file of `part` uses the name `target` of the parent.
struct Import {
    file: String,
    part: String,
    target: String,
}

impl Parent {
    fn all() -> Vec<Self> {
        let sources = files(".rs");
        let parents = sources.iter().filter(|(file, _)| {
            let is_library = is_covered(file) && file.ends_with("/src/lib.rs");
            is_library || NESTED_MODULES.iter().any(|module| file.starts_with(module))
        });
        parents.map(|(file, text)| Self::read(file, text, &sources)).collect()
    }

    /// Reads the parts that `parent_file` declares.
    fn read(parent_file: &str, parent_text: &str, sources: &[(String, String)]) -> Self {
        let code = shipped_code(parent_text);
        let parts = Vec::from_iter(code.lines().filter_map(declared_module).map(str::to_owned));
        let folder = format!("{}/", parent_file.trim_end_matches(".rs").trim_end_matches("/lib"));
        let (_, modules) = folder.split_once("/src/").unwrap();
        let prefix = format!("crate::{}", modules.replace('/', "::"));
        let mut imports = Vec::new();
        for (file, text) in sources {
            let Some(path) = file.strip_prefix(&folder) else { continue };
            let part = first_name(path);
            if !parts.iter().any(|declared| declared == part) || path.ends_with("tests.rs") {
                continue;
            }
            let depth = path.matches('/').count() + 1;
            for target in imported_names(&shipped_code(text), &prefix, depth) {
                imports.push(Import { file: file.clone(), part: part.to_owned(), target });
            }
        }
        let name = folder.trim_start_matches("crates/").replace("/src/", "/");
        Self { name: name.trim_end_matches('/').to_owned(), parts, imports }
    }

    /// The names that a part imports, directly or through other parts.
    fn reached_from<'a>(&'a self, part: &'a str) -> BTreeSet<&'a str> {
        let mut reached = BTreeSet::from([part]);
        let mut unvisited = vec![part];
        while let Some(next) = unvisited.pop() {
            for import in self.imports.iter().filter(|import| import.part == next) {
                if reached.insert(&import.target) {
                    unvisited.push(&import.target);
                }
            }
        }
        reached
    }

    /// Each group of parts that import each other, as in [`KNOWN_CYCLES`].
    fn cycles(&self) -> BTreeSet<String> {
        let reached: BTreeMap<&str, _> =
            self.parts.iter().map(|part| (part.as_str(), self.reached_from(part))).collect();
        let mut cycles = BTreeSet::new();
        for (part, targets) in &reached {
            let leads_back =
                |target: &&str| reached.get(target).is_some_and(|names| names.contains(part));
            let cycle = Vec::from_iter(targets.iter().copied().filter(leads_back));
            if cycle.len() > 1 {
                cycles.insert(format!("{}: {}", self.name, cycle.join(" ")));
            }
        }
        cycles
    }
}

fn is_covered(file: &str) -> bool {
    file.starts_with("crates/") || file.starts_with("lab/")
}

/// The name in a line such as `pub(crate) mod keep;`.
fn declared_module(line: &str) -> Option<&str> {
    let (visibility, rest) = line.split_once("mod ")?;
    (visibility.is_empty() || visibility.starts_with("pub")).then_some(first_name(rest))
}

/// The name at the start of a path of modules or files.
fn first_name(path: &str) -> &str {
    path.split(|c: char| !c.is_alphanumeric() && c != '_').next().unwrap_or_default()
}

/// A formatted source file without its comments and without the items that only tests have.
fn shipped_code(text: &str) -> String {
    let mut code = String::new();
    let mut lines = text.lines().filter(|line| !line.trim_start().starts_with("//"));
    while let Some(line) = lines.next() {
        let Some(indent) = line.strip_suffix("#[cfg(test)]") else {
            code.push_str(line);
            code.push('\n');
            continue;
        };
        // The item ends with the first line at its own indentation that closes a statement, a block or a field.
        lines.find(|line| {
            let rest = line.strip_prefix(indent).filter(|rest| !rest.starts_with(' '));
            rest.is_some_and(|rest| rest.ends_with([';', '}', ',']))
        });
    }
    code
}

/// The names that code takes from a parent, whose path is `prefix`, such as `crate::` or `crate::backup::`. The file of
/// the code is `depth` modules below the parent.
fn imported_names(code: &str, prefix: &str, depth: usize) -> Vec<String> {
    // In a macro, `$crate::` and `impl super::` name what the user of the macro imports.
    let code = code.replace("$crate::", "").replace("impl super::", "");
    let code = code.replace(&"super::".repeat(depth), prefix);
    let mut names = Vec::new();
    for path in code.split(prefix).skip(1) {
        let Some(list) = path.strip_prefix('{') else {
            names.push(first_name(path).to_owned());
            continue;
        };
        // In `crate::{a, b::{c, d}}`, only `a` and `b` come from the root.
        let mut open_braces = 0;
        for item in list.split(';').next().unwrap_or_default().split(',') {
            if open_braces == 0 {
                names.push(first_name(item.trim_start()).to_owned());
            }
            open_braces += item.matches('{').count() as isize - item.matches('}').count() as isize;
        }
    }
    names.retain(|name| !name.is_empty());
    names
}

#[test]
fn imports_are_found_after_test_items_and_in_lists_of_several_lines() {
    let text = "\
use crate::first::A;
// use crate::comment;
#[cfg(test)]
mod golden;
use crate::{
    second::{B, C},
    third,
};
impl A {
    #[cfg(test)]
    fn sample() {
        crate::test_only();
    }
    fn run() {
        use super::super::fourth::run;
        use super::sibling;
    }
}
#[cfg(test)]
mod tests {
    use crate::test_only;
}
";
    let names = imported_names(&shipped_code(text), "crate::", 2);
    assert_eq!(names, ["first", "second", "third", "fourth"]);
}

#[test]
fn a_cycle_in_a_nested_module_is_found() {
    let sources = [
        ("crates/cli/src/backup/take.rs", "use crate::backup::series::Series;"),
        ("crates/cli/src/backup/series/name.rs", "fn read() { super::super::take::open() }"),
    ];
    let sources = sources.map(|(file, text)| (file.to_owned(), text.to_owned()));
    let parent =
        Parent::read("crates/cli/src/backup.rs", "pub(crate) mod take;\nmod series;", &sources);
    assert_eq!(Vec::from_iter(parent.cycles()), ["cli/backup: series take"]);
}

#[test]
fn no_crate_has_a_new_cycle() {
    let parents = Parent::all();
    let manifests = files("Cargo.toml").into_iter().filter(|(file, _)| is_covered(file));
    // A name with a slash is that of a nested module.
    let (nested, crates): (Vec<_>, Vec<_>) =
        parents.iter().partition(|parent| parent.name.contains('/'));
    assert_eq!(crates.len(), manifests.count(), "each crate must have a lib.rs");
    assert!(!nested.is_empty(), "correct NESTED_MODULES");
    let found: BTreeSet<String> = parents.iter().flat_map(Parent::cycles).collect();
    let known: BTreeSet<String> = KNOWN_CYCLES.iter().copied().map(str::to_owned).collect();
    assert_eq!(found, known, "break a new cycle; if one got smaller, correct KNOWN_CYCLES");
}

#[test]
fn the_parts_of_an_ordered_crate_import_only_from_those_above_them() {
    let mut offenders = Vec::new();
    let is_ordered = |parent: &Parent| ORDERED.contains(&parent.name.as_str());
    for ordered in Parent::all().into_iter().filter(is_ordered) {
        let rank = |name: &str| ordered.parts.iter().position(|part| part == name);
        for Import { file, part, target } in &ordered.imports {
            if rank(target).is_none() || rank(target) > rank(part) {
                offenders.push(format!("{file}: crate::{target}"));
            }
        }
    }
    assert_none("name the part, and import only from the parts declared above it", &offenders);
}

#[test]
fn no_command_imports_the_module_of_another_command() {
    let parents = Parent::all();
    let mut offenders = Vec::new();
    for (name, commands) in COMMANDS {
        let parent = parents.iter().find(|parent| parent.name == name).unwrap();
        for command in commands {
            assert!(parent.parts.iter().any(|part| part == command), "{name} lacks {command}");
        }
        for Import { file, part, target } in &parent.imports {
            if part != target && commands.contains(&&**part) && commands.contains(&&**target) {
                offenders.push(format!("{file}: {target}"));
            }
        }
    }
    assert_none("move what the commands share into a module below them", &offenders);
}

/// The crates in `crates/` that a crate needs, directly or through others, apart from its tests.
fn dependencies(name: &str) -> BTreeSet<String> {
    let manifest =
        std::fs::read_to_string(root().join(format!("crates/{name}/Cargo.toml"))).unwrap();
    let shipped = manifest.split("[dev-dependencies]").next().unwrap();
    let mut found = BTreeSet::new();
    for direct in shipped.lines().filter_map(|line| line.strip_prefix("likewise-")).map(first_name)
    {
        found.extend(dependencies(direct));
        found.insert(direct.to_owned());
    }
    found
}

#[test]
fn no_crate_depends_on_one_that_it_must_not_know() {
    assert!(dependencies("demo").contains("archive"), "indirect dependencies are found");
    for (name, unknown) in UNKNOWN_CRATES {
        let found = dependencies(name);
        for other in unknown {
            assert!(!found.contains(*other), "{name} depends on {other}");
        }
    }
}
