//! Describes the types of parameters and bodies in Markdown.

use std::collections::BTreeSet;

use likewise_tidy::anchor;
use serde_json::Value;

use super::description::{Description, entries, items, text};
use crate::reference::row;

/// The largest integer that JSON carries exactly. As a maximum, it says nothing that a reader needs.
const EXACT_MAX: u64 = (1 << 53) - 1;

/// The description of something, with a full stop at its end.
pub(super) fn sentence(described: &Value) -> String {
    let sentence = text(&described["description"]).trim_end_matches('.');
    assert!(!sentence.is_empty(), "add a doc comment or a description to {described}");
    format!("{sentence}.")
}

/// The alternatives of a schema, except null.
fn alternatives(schema: &Value) -> Vec<&Value> {
    items(&schema["oneOf"]).filter(|one| one["type"] != "null").collect()
}

/// The name of the object that a schema refers to.
fn referred(schema: &Value) -> Option<&str> {
    schema["$ref"].as_str()?.rsplit('/').next()
}

/// The names of all objects that a schema refers to directly.
fn all_referred(schema: &Value) -> Vec<&str> {
    let fields = entries(&schema["properties"]).map(|(_, field)| field);
    let contents = ["items", "additionalProperties"].into_iter().filter_map(|key| schema.get(key));
    let parts = fields.chain(contents).chain(alternatives(schema));
    referred(schema).into_iter().chain(parts.flat_map(all_referred)).collect()
}

/// A type in a few words, with links to objects.
pub(super) fn type_of(schema: &Value) -> String {
    if let Some(name) = referred(schema) {
        return format!("[{name}](#{}-object)", anchor(name));
    }
    if schema["oneOf"].is_array() {
        return alternatives(schema).into_iter().map(type_of).collect::<Vec<_>>().join(" or ");
    }
    let pattern = schema["pattern"].as_str().into_iter();
    let words = pattern.flat_map(|pattern| pattern.trim_matches(['^', '$', '(', ')']).split('|'));
    let values = words.chain(items(&schema["enum"]).map(text));
    let values: Vec<_> = values.map(|value| format!("`{value}`")).collect();
    if !values.is_empty() {
        return values.join(" or ");
    }
    let name = schema["type"].as_str().unwrap_or_else(|| text(&schema["type"][0]));
    match (name, schema["maximum"].as_u64()) {
        ("array", _) => format!("array of {}", type_of(&schema["items"])),
        ("object", _) => format!("map from string to {}", type_of(&schema["additionalProperties"])),
        ("string", _) if schema["format"] == "date-time" => "time".to_owned(),
        ("integer", Some(max)) if max < EXACT_MAX => {
            format!("integer from {} to {max}", schema["minimum"])
        }
        _ => name.to_owned(),
    }
}

/// The table of the fields of an object. The fields that are always there come first.
fn fields(object: &Value) -> String {
    let required: Vec<_> = items(&object["required"]).map(text).collect();
    let mut fields: Vec<_> = entries(&object["properties"]).collect();
    fields
        .sort_by_key(|(name, _)| required.iter().position(|one| one == name).unwrap_or(usize::MAX));
    let mut table = "\n| field | type | meaning |\n|---|---|---|\n".to_owned();
    for (name, field) in fields {
        let may_be_null = items(&field["type"]).any(|name| name == "null")
            || items(&field["oneOf"]).any(|one| one["type"] == "null");
        let presence = match (required.contains(&name), may_be_null) {
            (false, _) => ", optional",
            (true, true) => " or null",
            (true, false) => "",
        };
        let meaning = match alternatives(field).first() {
            Some(inner) => sentence(inner),
            None if field["enum"].is_array() => "The type of the item.".to_owned(),
            None => sentence(field),
        };
        table += &row(&[&format!("`{name}`"), &(type_of(field) + presence), &meaning]);
    }
    table
}

/// Describes each object once, where the page first needs it.
pub(super) struct Objects<'a> {
    schemas: &'a Value,
    described: BTreeSet<&'a str>,
}

impl<'a> Objects<'a> {
    pub(super) fn new(description: &'a Description) -> Self {
        Self { schemas: &description.0["components"]["schemas"], described: BTreeSet::new() }
    }

    /// Describes the objects within a schema that are new to the page, under headings that begin with `marks`.
    pub(super) fn describe(&mut self, schema: &'a Value, marks: &str) -> String {
        let mut page = String::new();
        for name in all_referred(schema) {
            if !self.described.insert(name) {
                continue;
            }
            let schemas = self.schemas;
            let object = &schemas[name];
            page += &format!("\n{marks} {name} object\n\n{}\n", sentence(object));
            let variants = alternatives(object);
            if variants.is_empty() {
                page += &fields(object);
            }
            for name in variants.into_iter().filter_map(referred) {
                self.described.insert(name);
                let variant = &schemas[name];
                let tag = type_of(&variant["properties"]["type"]);
                page +=
                    &format!("\n**The type {tag}.** {}\n{}", sentence(variant), fields(variant));
            }
            page += &self.describe(object, marks);
        }
        page
    }
}
