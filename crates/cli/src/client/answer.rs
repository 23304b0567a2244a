//! The JSON of a response, which commands read as the types that the server writes.

use std::fmt;

use serde::Deserialize;
use serde_json::Value;

use crate::error::ClientError;

/// The JSON of a response. `Display` writes all fields, also those of a newer release.
#[derive(Debug)]
pub struct Answer {
    url: String,
    json: Value,
}

impl Answer {
    /// Parses the response of the node at `url`.
    ///
    /// # Errors
    /// If the response is not JSON.
    pub fn parse(url: &str, text: String) -> Result<Self, ClientError> {
        let url = url.to_owned();
        match serde_json::from_str(&text) {
            Ok(json) => Ok(Self { url, json }),
            Err(_) => Err(ClientError::Answer { url, answer: text }),
        }
    }

    /// Reads the response as a `T`, and ignores unknown fields.
    ///
    /// # Errors
    /// If the response is not a `T`.
    pub fn read<'a, T: Deserialize<'a>>(&'a self) -> Result<T, ClientError> {
        T::deserialize(&self.json)
            .map_err(|_| ClientError::Answer { url: self.url.clone(), answer: self.to_string() })
    }
}

impl fmt::Display for Answer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.json.fmt(f)
    }
}
