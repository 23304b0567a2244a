//! Tells generated clients that the field `type` decides which item of the change feed an object is.
//!
//! A discriminator can only refer to named schemas, and utoipa describes the variants of an enum in place.

use likewise_api::changes::Change;
use utoipa::openapi::schema::Discriminator;
use utoipa::openapi::{OpenApi, Ref, RefOr, Schema};
use utoipa::{Modify, ToSchema};

const TAG: &str = "type";

/// Gives each variant of [`Change`] a schema that is named after the variant's title, and adds the discriminator.
pub(super) struct Discriminators;

impl Modify for Discriminators {
    fn modify(&self, document: &mut OpenApi) {
        let schemas = &mut document.components.get_or_insert_default().schemas;
        let Some(RefOr::T(Schema::OneOf(change))) = schemas.get_mut(&*Change::name()) else {
            unreachable!("the route of the change feed has added its items");
        };
        let mut discriminator = Discriminator::new(TAG);
        let mut named = Vec::new();
        for variant in &mut change.items {
            let (title, tag) = title_and_tag(variant).expect("each variant has a title and a tag");
            let reference = Ref::from_schema_name(&title);
            discriminator.mapping.insert(tag, reference.ref_location.clone());
            named.push((title, std::mem::replace(variant, reference.into())));
        }
        change.discriminator = Some(discriminator);
        schemas.extend(named);
    }
}

fn title_and_tag(variant: &RefOr<Schema>) -> Option<(String, String)> {
    let json = serde_json::to_value(variant).ok()?;
    let tag = json["properties"][TAG]["enum"][0].as_str()?;
    Some((json["title"].as_str()?.to_owned(), tag.to_owned()))
}
