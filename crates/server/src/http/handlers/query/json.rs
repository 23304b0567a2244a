//! The JSON of the answer to a query.

use likewise_api::query::{QueriedPost, QueryAnswer};

use crate::http::response::json_writer::JsonWriter;

/// The bytes of a post apart from its id, if it has no details.
const POST_BYTES: usize = 64;

pub(super) fn write(answer: &QueryAnswer<'_>) -> JsonWriter {
    let bytes: usize = answer.posts.iter().map(|post| post.post.len() + POST_BYTES).sum();
    let mut json = JsonWriter::with_capacity(bytes + POST_BYTES);
    json.syntax("{");
    if let Some(kind) = answer.kind {
        json.syntax("\"kind\":").text(kind);
        json.syntax(",");
    }
    json.syntax("\"posts\":").array(&answer.posts, write_post);
    json.syntax("}");
    json
}

fn write_post(json: &mut JsonWriter, item: &QueriedPost<'_>) {
    let QueriedPost {
        post,
        likes,
        liked,
        version,
        among: None,
        newest: None,
        kinds: None,
        deleted: false,
    } = item
    else {
        return json.value(item);
    };
    json.syntax("{\"post\":").text(post);
    json.syntax(",\"likes\":").value(likes);
    if let Some(liked) = liked {
        json.syntax(",\"liked\":").value(liked);
    }
    if let Some(version) = version {
        json.syntax(",\"version\":").value(version);
    }
    json.syntax("}");
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_answer_has_the_form_of_its_response_type() {
        for text in [
            r#"{"posts":[]}"#,
            r#"{"kind":"+1","posts":[{"post":"a","likes":0},{"post":"b","likes":2,"liked":true,"version":3}]}"#,
            r#"{"posts":[{"post":"a","likes":1,"newest":[{"user":"ann"}]}]}"#,
        ] {
            let answer: QueryAnswer<'_> = serde_json::from_str(text).unwrap();
            assert_eq!(serde_json::to_string(&answer).unwrap(), text);
            assert_eq!(write(&answer).0, text.as_bytes());
        }
    }
}
