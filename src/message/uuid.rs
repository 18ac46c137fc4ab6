//! Parses a [`Uuid`] from text.

use super::Uuid;
use core::fmt;
use core::str::FromStr;

/// Parses the 22 characters of URL-safe base64 in which Kafka's tools and logs print ids, or the form of RFC 9562.
///
/// ```
/// use kafka_codec::Uuid;
///
/// let topic_id: Uuid = "Z-VQRBCxQm-SR7toDl_gyA".parse()?;
/// assert_eq!(topic_id, "67e55044-10b1-426f-9247-bb680e5fe0c8".parse()?);
/// # Ok::<(), kafka_codec::ParseUuidError>(())
/// ```
impl FromStr for Uuid {
    type Err = ParseUuidError;

    fn from_str(text: &str) -> Result<Self, ParseUuidError> {
        // Kafka's own parser accepts padding.
        let bits = match (text.len(), text.strip_suffix("==")) {
            (22, _) => of_base64(text),
            (24, Some(text)) => of_base64(text),
            (36, _) => of_hex(text),
            _ => None,
        };
        bits.map(|bits| Self(bits.to_be_bytes())).ok_or(ParseUuidError)
    }
}

fn of_base64(text: &str) -> Option<u128> {
    let digit = |character: &u8| match character {
        b'A'..=b'Z' => Some(character - b'A'),
        b'a'..=b'z' => Some(character - b'a' + 26),
        b'0'..=b'9' => Some(character - b'0' + 52),
        b'-' => Some(62),
        b'_' => Some(63),
        _ => None,
    };
    let (last, others) = text.as_bytes().split_last()?;
    let bits =
        others.iter().try_fold(0, |bits, other| Some(bits << 6 | u128::from(digit(other)?)))?;
    // Only the upper two bits of the last digit are left to fill.
    Some(bits << 2 | u128::from(digit(last)? >> 4))
}

fn of_hex(text: &str) -> Option<u128> {
    text.chars().enumerate().try_fold(0, |bits, (index, character)| match index {
        8 | 13 | 18 | 23 => (character == '-').then_some(bits),
        _ => Some(bits << 4 | u128::from(character.to_digit(16)?)),
    })
}

/// The error for text that is not a [`Uuid`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
#[non_exhaustive]
pub struct ParseUuidError;

impl fmt::Display for ParseUuidError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(
            "a UUID has 22 characters of URL-safe base64, or 32 hexadecimal digits with 4 dashes",
        )
    }
}

impl core::error::Error for ParseUuidError {}

#[cfg(test)]
mod tests {
    use super::*;
    use base64ct::{Base64Url, Base64UrlUnpadded, Encoding as _};
    use std::string::ToString;

    #[test]
    fn every_form_of_an_id_parses_to_it() {
        // Kafka prints the id of its metadata topic so.
        assert_eq!("AAAAAAAAAAAAAAAAAAAAAQ".parse(), Ok(Uuid(1u128.to_be_bytes())));
        for byte in 0..=u8::MAX {
            let id = Uuid(core::array::from_fn(|index| byte.wrapping_mul(index as u8 | 1)));
            let (hex, base64) = (id.to_string(), Base64UrlUnpadded::encode_string(&id.0));
            for text in [hex.to_uppercase(), hex, base64, Base64Url::encode_string(&id.0)] {
                assert_eq!(text.parse(), Ok(id), "{text}");
            }
        }
    }

    #[test]
    fn other_text_is_refused() {
        for text in [
            "",
            "AAAAAAAAAAAAAAAAAAAAA",
            "AAAAAAAAAAAAAAAAAAAAAAA",
            "AAAAAAAAAAAAAAAAAAAAAAAA",
            "AAAAAAAAAAAAAAAAAAAA==",
            "AAAAAAAAAAAAAAAAAAAA+Q",
            "AAAAAAAAAAAAAAAAAAAAé",
            "67e55044-10b1-426f-9247-bb680e5fe0cg",
            "67e55044-10b1-426f-9247bbb680e5fe0c8",
            "67e55044-10b1-426f-9247-bb680e5fe0é",
            "+7e55044-10b1-426f-9247-bb680e5fe0c8",
        ] {
            assert_eq!(text.parse::<Uuid>(), Err(ParseUuidError), "{text}");
        }
    }
}
