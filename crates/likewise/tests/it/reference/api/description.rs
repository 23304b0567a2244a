//! Reads the OpenAPI description.

use likewise_server::http::openapi_json;
use serde_json::Value;

/// The whole description.
pub(super) struct Description(pub(super) Value);

/// One method of one route.
#[derive(Clone, Copy)]
pub(super) struct Operation<'a> {
    pub(super) id: &'a str,
    /// The method, in lower case.
    method: &'a str,
    /// The path, with parameters in braces.
    pub(super) template: &'a str,
    pub(super) json: &'a Value,
}

/// A string, or an empty one if the value is absent.
pub(super) fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

/// The items of an array, or none if the value is absent.
pub(super) fn items(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten()
}

/// The names and values of an object, or none if the value is absent.
pub(super) fn entries(value: &Value) -> impl Iterator<Item = (&str, &Value)> {
    value.as_object().into_iter().flatten().map(|(name, value)| (name.as_str(), value))
}

impl Description {
    pub(super) fn load() -> Self {
        Self(serde_json::from_str(openapi_json()).unwrap())
    }

    pub(super) fn operations(&self) -> impl Iterator<Item = Operation<'_>> {
        entries(&self.0["paths"]).flat_map(|(template, methods)| {
            entries(methods).map(move |(method, json)| Operation {
                id: text(&json["operationId"]),
                method,
                template,
                json,
            })
        })
    }

    pub(super) fn operation(&self, id: &str) -> Operation<'_> {
        self.operations().find(|operation| operation.id == id).unwrap()
    }

    /// The groups of problem types that many operations share.
    pub(super) fn common_problems(&self) -> impl Iterator<Item = &Value> {
        items(&self.0["x-common-problems"])
    }
}

impl<'a> Operation<'a> {
    pub(super) fn method(self) -> String {
        self.method.to_uppercase()
    }

    /// The permission that a token needs, if the operation needs a token.
    pub(super) fn permission(self) -> Option<&'a str> {
        self.json["security"][0]["bearer"][0].as_str()
    }

    /// The names of the groups of common problem types that the operation has.
    pub(super) fn problem_groups(self) -> Vec<&'a str> {
        items(&self.json["responses"]["default"]["x-problems"]["common"]).map(text).collect()
    }

    /// The problem types of the operation that are in none of its groups.
    pub(super) fn own_problems(self) -> Vec<&'a str> {
        items(&self.json["responses"]["default"]["x-problems"]["types"]).map(text).collect()
    }

    /// Whether a request with this method and target goes to the operation.
    pub(super) fn receives(self, method: &str, target: &str) -> bool {
        let path = Vec::from_iter(target.split('?').next().unwrap().split('/'));
        let template = Vec::from_iter(self.template.split('/'));
        let mut segments = template.iter().zip(&path);
        method == self.method()
            && path.len() == template.len()
            && segments.all(|(wanted, found)| wanted == found || wanted.starts_with('{'))
    }
}
