//! Declares parameters, for the [parser](super::parameters) and for the OpenAPI description.
//!
//! This file has the parameters of several routes. A parameter of one route stands next to its handler.

use likewise_state::id::{ID_BYTES_MAX, KIND_BYTES_MAX};
use likewise_state::length::CausalLength;
use serde_json::json;
use utoipa::PartialSchema;
use utoipa::openapi::path::{self, ParameterBuilder, ParameterIn};
use utoipa::openapi::{KnownFormat, ObjectBuilder, RefOr, Required, Schema, SchemaFormat, Type};

use crate::http::limits::PAGE_MAX;

/// Names the parameters of a route: `NAME::parse` reads a request, and `params(NAME)` describes the route.
///
/// Generated clients take the parameters in this order, so a new parameter goes last.
macro_rules! parameters {
    ($name:ident: $($parameter:expr),+) => {
        struct $name;

        const _: () = {
            use utoipa::openapi::path;
            use $crate::http::{request, response};

            const COUNT: usize = [$($parameter),+].len();
            const DECLARED: [request::parameter::Parameter; COUNT] = [$($parameter),+];
            type Parsed<'a> = request::parameters::Parameters<'a, COUNT>;

            impl $name {
                #[allow(dead_code, reason = "pages leave their query string to their scripts")]
                fn parse(uri: &axum::http::Uri) -> Result<Parsed<'_>, response::error::ApiError> {
                    Parsed::parse(uri, &DECLARED)
                }
            }

            impl utoipa::IntoParams for $name {
                fn into_params(_: impl Fn() -> Option<path::ParameterIn>) -> Vec<path::Parameter> {
                    DECLARED.iter().map(|parameter| parameter.describe()).collect()
                }
            }
        };
    };
}
pub(crate) use parameters;

/// A parameter of a route.
#[derive(Debug)]
pub(crate) struct Parameter {
    pub(crate) name: &'static str,
    pub(crate) place: Place,
    pub(crate) form: Form,
    pub(crate) about: &'static str,
}

/// Where a request has a parameter.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Place {
    /// In this segment of the path, counted from 0.
    Path(usize),
    Query {
        is_required: bool,
    },
    Header,
}

/// The values of a parameter.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Form {
    Text,
    Example(&'static str),
    Pattern(&'static str),
    Id,
    Kind,
    /// The parameter may be repeated.
    List,
    Boolean,
    Version,
    PageSize,
    /// From 1 to this.
    Count(u32),
}

pub(crate) const POST: Parameter =
    segment(2, "post", Form::Id, "The post: 1 to 512 bytes of UTF-8, percent-encoded");
pub(crate) const USER: Parameter =
    segment(2, "user", Form::Id, "The user: 1 to 512 bytes of UTF-8, percent-encoded");
pub(crate) const LIKER: Parameter = Parameter { place: Place::Path(4), ..USER };
pub(crate) const KIND: Parameter = query("kind", Form::Kind, "The kind of like, `like` by default");
pub(crate) const KINDS: Parameter = KIND.about(
    "The kind of like, `like` by default. `*` means all kinds, and a group such as `vote:` means all its choices",
);
pub(crate) const PREFIX: Parameter = query(
    "prefix",
    Form::Example("photo/"),
    "Only posts whose ids begin with this text, which need not end in `/`",
);
pub(crate) const SEEN: Parameter =
    query("seen", Form::Version, "The last `version` of this like that the client knows");
pub(crate) const LIMIT: Parameter =
    query("limit", Form::PageSize, "Users per page, 100 by default");
pub(crate) const CURSOR: Parameter =
    query("cursor", Form::Text, "The value of `next` from the previous page");
pub(crate) const SINCE: Parameter =
    query("since", Form::Example("24h"), "How long ago, or a time such as 2026-03-01T00:00:00Z");
pub(crate) const CONSISTENCY: Parameter = query(
    "consistency",
    Form::Pattern("^(local|quorum|linearizable)$"),
    "`local` reads only this node's copy, and `quorum` or `linearizable` also those of a majority of the voters. Defaults to the node's setting",
);
pub(crate) const CONSISTENCY_OF_POSTS: Parameter = query(
    CONSISTENCY.name,
    Form::Pattern("^(local|linearizable)$"),
    "`local` asks this node only, `linearizable` a majority of the voters. Defaults to the node's setting",
);
pub(crate) const TIMEOUT: Parameter = query(
    "timeout",
    Form::Example("500ms"),
    "How long to wait for the voters: 1ms to 30s, 2s by default. Not allowed with `consistency=local`",
);
pub(crate) const IF_NONE_MATCH: Parameter = header(
    "If-None-Match",
    "The `ETag` of an earlier response. If nothing has changed, the status is 304",
);

pub(crate) const fn segment(
    at: usize,
    name: &'static str,
    form: Form,
    about: &'static str,
) -> Parameter {
    Parameter { name, place: Place::Path(at), form, about }
}

pub(crate) const fn query(name: &'static str, form: Form, about: &'static str) -> Parameter {
    Parameter { name, place: Place::Query { is_required: false }, form, about }
}

pub(crate) const fn header(name: &'static str, about: &'static str) -> Parameter {
    Parameter { name, place: Place::Header, form: Form::Text, about }
}

impl Parameter {
    /// The same parameter with another description.
    pub(crate) const fn about(self, about: &'static str) -> Self {
        Self { about, ..self }
    }

    pub(crate) const fn is_in_query(&self) -> bool {
        matches!(self.place, Place::Query { .. })
    }

    /// The parameter in the OpenAPI description.
    pub(crate) fn describe(&self) -> path::Parameter {
        let (place, is_required) = match self.place {
            Place::Path(_) => (ParameterIn::Path, true),
            Place::Query { is_required } => (ParameterIn::Query, is_required),
            Place::Header => (ParameterIn::Header, false),
        };
        ParameterBuilder::new()
            .name(self.name)
            .parameter_in(place)
            .required(if is_required { Required::True } else { Required::False })
            .description(Some(self.about))
            .schema(Some(self.schema()))
            .example(if let Form::Example(text) = self.form { Some(json!(text)) } else { None })
            .build()
    }

    fn schema(&self) -> RefOr<Schema> {
        let text = ObjectBuilder::new().schema_type(Type::String);
        let integer = |format, min: u64, max: u64| {
            let schema = ObjectBuilder::new().schema_type(Type::Integer);
            let schema = schema.format(Some(SchemaFormat::KnownFormat(format)));
            schema.minimum(Some(min)).maximum(Some(max)).into()
        };
        match self.form {
            Form::Text | Form::Example(_) => text.into(),
            Form::Pattern(pattern) => text.pattern(Some(pattern)).into(),
            Form::Id => text.min_length(Some(1)).max_length(Some(ID_BYTES_MAX)).into(),
            Form::Kind => text.min_length(Some(1)).max_length(Some(KIND_BYTES_MAX)).into(),
            Form::List => Vec::<String>::schema(),
            Form::Boolean => bool::schema(),
            Form::Version => integer(KnownFormat::Int64, 0, CausalLength::MAX.value()),
            Form::PageSize => integer(KnownFormat::Int32, 1, PAGE_MAX as u64),
            Form::Count(max) => integer(KnownFormat::Int32, 1, max.into()),
        }
    }
}
