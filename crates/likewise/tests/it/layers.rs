//! The parts of each shipped crate import in one direction. A part is a module that the crate's `lib.rs` declares.

use std::collections::{BTreeMap, BTreeSet};

use super::tidy::{assert_none, files};

/// The crates whose `lib.rs` lists the parts from the lowest to the highest. The other crates list them in reading order.
const ORDERED_CRATES: [&str; 3] = ["state", "replica", "cli"];

/// The parts that still import each other in a circle. A cycle may get smaller or vanish, but none may be added.
const KNOWN_CYCLES: &[&str] = &[
    "access: anonymous denial jwt",
    "access: provider reload",
    "changes: question scan",
    "demo: front proxy",
    "import: layout source table",
    "import: like plan survey",
    "import: analysis repeats",
    "journal: disk error small_file store",
];

/// The parts of a crate and their imports.
struct Crate {
    name: String,
    /// In the order of `lib.rs`.
    parts: Vec<String>,
    imports: Vec<Import>,
}

/// A use of `crate::{target}` in a file of a part.
struct Import {
    file: String,
    part: String,
    target: String,
}

impl Crate {
    fn all() -> Vec<Self> {
        let sources = files(".rs");
        let libraries = sources.iter().filter_map(|(file, text)| {
            let name = file.strip_prefix("crates/")?.strip_suffix("/src/lib.rs")?;
            Some(Self::read(name, text, &sources))
        });
        libraries.collect()
    }

    fn read(name: &str, library: &str, sources: &[(String, String)]) -> Self {
        let library = shipped_code(library);
        let declarations =
            library.lines().filter_map(|line| line.trim_start_matches("pub ").strip_prefix("mod "));
        let parts = Vec::from_iter(declarations.map(|it| first_name(it).to_owned()));
        let folder = format!("crates/{name}/src/");
        let mut imports = Vec::new();
        for (file, text) in sources {
            let Some(path) = file.strip_prefix(&folder) else { continue };
            let part = first_name(path);
            if !parts.iter().any(|it| it == part) || path.ends_with("tests.rs") {
                continue;
            }
            let depth = path.matches('/').count() + 1;
            for target in imported_names(&shipped_code(text), depth) {
                imports.push(Import { file: file.clone(), part: part.to_owned(), target });
            }
        }
        Self { name: name.to_owned(), parts, imports }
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
                |target: &&str| reached.get(target).is_some_and(|it| it.contains(part));
            let cycle = Vec::from_iter(targets.iter().copied().filter(leads_back));
            if cycle.len() > 1 {
                cycles.insert(format!("{}: {}", self.name, cycle.join(" ")));
            }
        }
        cycles
    }
}

/// The name at the start of a path of modules or files.
fn first_name(path: &str) -> &str {
    path.split(|it: char| !it.is_alphanumeric() && it != '_').next().unwrap_or_default()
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

/// The names that code takes from the root of its crate. The file of the code is `depth` modules below the root.
fn imported_names(code: &str, depth: usize) -> Vec<String> {
    // `$crate` in a macro names what the user of the macro imports.
    let code = code.replace("$crate::", "");
    let code = code.replace(&format!("use {}", "super::".repeat(depth)), "use crate::");
    let mut names = Vec::new();
    for path in code.split("crate::").skip(1) {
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
    assert_eq!(imported_names(&shipped_code(text), 2), ["first", "second", "third", "fourth"]);
}

#[test]
fn no_crate_has_a_new_cycle() {
    let crates = Crate::all();
    assert_eq!(crates.len(), files("Cargo.toml").iter().filter(|it| is_shipped(&it.0)).count());
    let found: BTreeSet<String> = crates.iter().flat_map(Crate::cycles).collect();
    let known: BTreeSet<String> = KNOWN_CYCLES.iter().map(|it| (*it).to_owned()).collect();
    assert_eq!(found, known, "break a new cycle; if one got smaller, correct KNOWN_CYCLES");
}

fn is_shipped(manifest: &str) -> bool {
    manifest.starts_with("crates/")
}

#[test]
fn the_parts_of_an_ordered_crate_import_only_from_those_above_them() {
    let mut offenders = Vec::new();
    for ordered in Crate::all().iter().filter(|it| ORDERED_CRATES.contains(&it.name.as_str())) {
        let rank = |name: &str| ordered.parts.iter().position(|part| part == name);
        for Import { file, part, target } in &ordered.imports {
            if rank(target).is_none() || rank(target) > rank(part) {
                offenders.push(format!("{file}: crate::{target}"));
            }
        }
    }
    assert_none("name the part, and import only from the parts above it in lib.rs", &offenders);
}
