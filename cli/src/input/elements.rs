//! The elements of JSON arrays, one after another.

use anyhow::{Error, Result};
use serde::de::value::MapAccessDeserializer;
use serde::de::{self, Deserialize as _, Deserializer as _, MapAccess, SeqAccess, Visitor};
use serde_json::Value as Json;
use std::fmt;
use std::io::{BufReader, Read};

/// Calls `each` with the objects in `text` and the elements of its arrays, as soon as each is complete.
///
/// # Errors
/// If `text` is not JSON, and the errors of `each`.
pub(crate) fn elements(text: impl Read, each: &mut dyn FnMut(Json) -> Result<()>) -> Result<()> {
    let mut parser = serde_json::Deserializer::from_reader(BufReader::new(text));
    let mut visitor = Each { each, error: None };
    while parser.end().is_err() {
        if let Err(error) = parser.deserialize_any(&mut visitor) {
            let malformed = || Error::new(error).context("the input is not JSON");
            return Err(visitor.error.unwrap_or_else(malformed));
        }
    }
    Ok(())
}

struct Each<'e> {
    each: &'e mut dyn FnMut(Json) -> Result<()>,
    /// The error of `each`, of which the parser could only return the text.
    error: Option<Error>,
}

impl Each<'_> {
    fn call<E: de::Error>(&mut self, json: Json) -> Result<(), E> {
        self.error = (self.each)(json).err();
        if self.error.is_some() { Err(E::custom("")) } else { Ok(()) }
    }
}

impl<'de> Visitor<'de> for &mut Each<'_> {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object or an array")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut array: A) -> Result<(), A::Error> {
        while let Some(element) = array.next_element()? {
            self.call(element)?;
        }
        Ok(())
    }

    fn visit_map<A: MapAccess<'de>>(self, object: A) -> Result<(), A::Error> {
        self.call(Json::deserialize(MapAccessDeserializer::new(object))?)
    }
}
