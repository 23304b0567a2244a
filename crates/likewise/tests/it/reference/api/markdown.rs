//! Writes the page of the API in Markdown.

use likewise_server::http::response::problem;
use likewise_tidy::anchor;
use serde_json::Value;

use super::description::{Description, Operation, entries, items, text};
use super::schemas::{Objects, sentence, type_of};
use crate::reference::row;

/// The heading before the example of a route.
pub(super) const EXAMPLE: &str = "Example";

/// The page to which the name of a problem type links.
pub(super) const ERRORS_PAGE: &str = "errors.md";

/// The parameters that only the introduction explains, under the heading "Consistency".
const OF_CONSISTENCY: [&str; 2] = ["consistency", "timeout"];

const ABOUT: &str = "\
This reference is generated from the [OpenAPI description](../openapi.json), which each node serves at `/openapi.json`. \
Times, random values and measurements in the examples \
are stand-ins, and `…` marks a shortened value. A field that is marked *optional* can be absent or null.
";

const COMMON_ERRORS: &str = "
## Common errors

Each route lists its own errors, and names the groups of common errors that it has too.
";

/// A route with the Markdown of its example.
type Route<'a> = (Operation<'a>, String);

fn capitalized(text: &str) -> String {
    text[..1].to_uppercase() + &text[1..]
}

/// The heading of an operation: `likePost` becomes "Like post".
fn title(operation: Operation<'_>) -> String {
    let mut words = String::new();
    for letter in operation.id.chars() {
        if letter.is_uppercase() {
            words.push(' ');
        }
        words.push(letter.to_ascii_lowercase());
    }
    capitalized(&words).replace("open api", "OpenAPI")
}

/// The whole page.
pub(super) fn page<'a>(description: &'a Description, routes: &[Route<'a>]) -> String {
    let introduction = text(&description.0["info"]["description"]);
    let (opening, topics) = introduction.split_once("\n\n").unwrap();
    let tags: Vec<_> = items(&description.0["tags"])
        .map(|tag| {
            let tagged =
                routes.iter().filter(|(operation, _)| operation.json["tags"][0] == tag["name"]);
            (tag, tagged.collect::<Vec<_>>())
        })
        .collect();
    let listed: usize = tags.iter().map(|(_, routes)| routes.len()).sum();
    assert_eq!(
        listed,
        routes.len(),
        "each route needs one of the tags in http/handlers/openapi.rs"
    );

    let mut page = format!("# API reference\n\n{opening} Read the next sections once, and then ");
    page +=
        &format!("look up what you need in the [index of routes](#routes).\n\n{ABOUT}\n{topics}");
    page += "\n## Routes\n";
    for (tag, routes) in &tags {
        page += &index(tag, routes);
    }
    let mut objects = Objects::new(description);
    for (tag, routes) in &tags {
        page += &format!("\n## {}\n\n{}\n", capitalized(text(&tag["name"])), sentence(tag));
        for (operation, example) in routes {
            page += &section(*operation, &mut objects);
            page += &format!("\n#### {EXAMPLE}\n{example}");
        }
    }
    page += COMMON_ERRORS;
    for group in description.common_problems() {
        page += &format!("\n**{}.** {}\n", capitalized(text(&group["name"])), sentence(group));
        page += &problems(items(&group["types"]).map(text));
    }
    let operation = routes[0].0.json;
    let problem = &operation["responses"]["default"]["content"]["application/problem+json"];
    page + &objects.describe(&problem["schema"], "###")
}

/// The part of the index with the routes of one tag.
fn index(tag: &Value, routes: &[&Route<'_>]) -> String {
    let mut index = format!("\n**{}**\n\n", capitalized(text(&tag["name"])));
    index += "| route | permission | purpose |\n|---|---|---|\n";
    for (operation, _) in routes {
        let method = operation.method();
        let template = operation.template;
        let link = format!("[`{method} {template}`](#{})", anchor(&title(*operation)));
        let permission = operation
            .permission()
            .map_or_else(|| "no token".to_owned(), |name| format!("`{name}`"));
        let mut permission = format!("needs {permission}");
        if text(&operation.json["x-callers"]).contains("but not `like`") {
            permission += ", and refuses `like`";
        }
        index += &row(&[&link, &permission, text(&operation.json["summary"])]);
    }
    index
}

/// All about a route, except its example.
fn section<'a>(operation: Operation<'a>, objects: &mut Objects<'a>) -> String {
    let json = operation.json;
    let method = operation.method();
    let template = operation.template;
    let summary = text(&json["summary"]);
    assert!(!summary.is_empty(), "the handler of {} needs a doc comment", operation.id);
    let mut page = format!("\n### {}\n\n`{method} {template}`\n\n{summary}\n", title(operation));
    if let Some(more) = json["description"].as_str() {
        page += &format!("\n{more}\n");
    }
    page += &format!("\n**Permission:** {}\n", text(&json["x-callers"]));
    if json["parameters"].is_array() {
        page += "\n#### Parameters\n\n| parameter | type | meaning |\n|---|---|---|\n";
        page.extend(items(&json["parameters"]).map(parameter));
    }
    if let Some(body) = json.get("requestBody") {
        let about = body.get("description").map(|_| sentence(body) + " ").unwrap_or_default();
        page += &format!("\n#### Body\n\n{about}The body is {}.\n", media_types(body));
        page += &objects_of(body, objects);
    }
    page += &responses(operation, objects);
    page + &errors(operation)
}

fn parameter(parameter: &Value) -> String {
    let name = text(&parameter["name"]);
    let place = match text(&parameter["in"]) {
        "path" => ", in the path",
        "header" => ", as a header",
        _ if parameter["required"] == true => ", required",
        _ => "",
    };
    let meaning = if OF_CONSISTENCY.contains(&name) {
        "See [Consistency](#consistency).".to_owned()
    } else {
        sentence(parameter)
    };
    row(&[&format!("`{name}`"), &(type_of(&parameter["schema"]) + place), &meaning])
}

/// The media types of a body, each with its type if that is an object.
fn media_types(body: &Value) -> String {
    let described =
        entries(&body["content"]).map(|(media_type, content)| match type_of(&content["schema"]) {
            array if array.starts_with("array of [") => format!("an {array} as `{media_type}`"),
            object if object.contains('[') => format!("{object} as `{media_type}`"),
            _ => format!("`{media_type}`"),
        });
    described.collect::<Vec<_>>().join(", or ")
}

fn objects_of<'a>(body: &'a Value, objects: &mut Objects<'a>) -> String {
    let contents = entries(&body["content"]);
    contents.map(|(_, content)| objects.describe(&content["schema"], "#####")).collect()
}

/// The responses that are no errors.
fn responses<'a>(operation: Operation<'a>, objects: &mut Objects<'a>) -> String {
    let all = entries(&operation.json["responses"]);
    let responses: Vec<_> = all.filter(|(status, _)| status.starts_with(['2', '3'])).collect();
    let mut page = "\n#### Response\n\n| status | meaning |\n|---|---|\n".to_owned();
    for (status, response) in &responses {
        let mut meaning = sentence(response);
        if response["content"].is_object() {
            meaning += &format!(" The body is {}.", media_types(response));
        }
        for (name, header) in entries(&response["headers"]) {
            meaning += &format!(" Header `{name}`: {}", sentence(header));
        }
        page += &row(&[&format!("`{status}`"), &meaning]);
    }
    page.extend(responses.iter().map(|(_, response)| objects_of(response, objects)));
    page
}

fn errors(operation: Operation<'_>) -> String {
    let own = operation.own_problems();
    let mut groups = operation.problem_groups();
    let last = groups.pop().unwrap();
    let groups = if groups.is_empty() {
        last.to_owned()
    } else {
        format!("{} and {last}", groups.join(", "))
    };
    let (table, verb) = if own.is_empty() {
        (String::new(), "has")
    } else {
        (problems(own.into_iter()), "also has")
    };
    format!(
        "\n#### Errors\n{table}\nThe route {verb} the [common errors](#common-errors) of {groups}.\n"
    )
}

/// A table of problem types.
fn problems<'a>(slugs: impl Iterator<Item = &'a str>) -> String {
    let mut table = "\n| type | status | meaning |\n|---|---|---|\n".to_owned();
    for slug in slugs {
        let problem = problem::ALL.iter().find(|problem| problem.slug == slug).unwrap();
        let link = format!("[`{slug}`]({ERRORS_PAGE})");
        table += &row(&[&link, problem.status.as_str(), &format!("{}.", problem.title)]);
    }
    table
}
