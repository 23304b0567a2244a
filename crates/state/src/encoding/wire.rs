//! Ids, times and lengths in the questions that nodes ask each other, with `serde`. What comes in is checked like the
//! input of a client.

use serde::de::Error;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

use crate::algebra::id::{Kind, Kinds, Like, PostId, UserId};
use crate::algebra::length::CausalLength;
use crate::algebra::value::{Time, Value};
use crate::encoding::digest::Digest;

/// An id is its text.
macro_rules! texts {
    ($($id:ident::$new:ident)*) => {$(
        impl Serialize for $id<'_> {
            fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
                self.as_str().serialize(serializer)
            }
        }

        impl<'de: 'a, 'a> Deserialize<'de> for $id<'a> {
            fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
                Self::$new(Deserialize::deserialize(deserializer)?).map_err(D::Error::custom)
            }
        }
    )*};
}

texts! { PostId::new UserId::new Kind::new_or_group Kinds::new }

impl Serialize for Like<'_> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        (self.post, self.kind, self.user).serialize(serializer)
    }
}

impl<'de: 'a, 'a> Deserialize<'de> for Like<'a> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let (post, kind, user) = Deserialize::deserialize(deserializer)?;
        Ok(Self { post, kind, user })
    }
}

impl Serialize for Time {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.seconds().serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Time {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Self::new(Deserialize::deserialize(deserializer)?)
            .ok_or_else(|| D::Error::custom("no time"))
    }
}

impl Serialize for CausalLength {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.value().serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for CausalLength {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let length = Self::new(Deserialize::deserialize(deserializer)?);
        length.ok_or_else(|| D::Error::custom("the causal length is too large"))
    }
}

impl Serialize for Value {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        (self.length(), self.at()).serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Value {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let (length, at) = Deserialize::deserialize(deserializer)?;
        Ok(Self::new(length, at))
    }
}

impl Serialize for Digest {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.to_bytes().serialize(serializer)
    }
}

impl<'de> Deserialize<'de> for Digest {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        Ok(Self::from_bytes(Deserialize::deserialize(deserializer)?))
    }
}
