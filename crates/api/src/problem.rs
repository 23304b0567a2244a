//! The body of an error response.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::writes::LineError;

/// An error, in the format of RFC 9457.
#[derive(Debug, Serialize, Deserialize, ToSchema)]
#[schema(as = Problem)]
pub struct ProblemDocument {
    /// The problem type, stable for programs. The path returns an explanation.
    #[schema(example = "/problems/invalid-parameter")]
    pub r#type: String,
    /// A summary of the problem type.
    pub title: String,
    /// The HTTP status code.
    pub status: u16,
    /// What is wrong with this request, and what to do. For people, not for programs.
    pub detail: String,
    /// How many voters form a majority. Only with `no-majority` and `contended`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub voters_needed: Option<usize>,
    /// How many voters answered in the last round. Only with `no-majority` and `contended`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub voters_answered: Option<usize>,
    /// What each voter did, by name. Only with `no-majority` and `contended`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(example = json!({"a": "answered", "b": "not reached", "c": "catching up, without a vote"}))]
    pub voters: Option<BTreeMap<String, String>>,
    /// How many lines of a bulk write were accepted, which is 0. Only with `nothing-accepted`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub accepted: Option<u64>,
    /// How many lines changed something, which is 0. Only with `nothing-accepted`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub changed: Option<u64>,
    /// How many lines were rejected. Only with `nothing-accepted`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rejected: Option<u64>,
    /// The first 100 rejected lines. Only with `nothing-accepted`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub errors: Option<Vec<LineError>>,
}
