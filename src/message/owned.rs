//! Messages in vectors of the standard library.

use super::{FieldType, Message};
use crate::error::Result;
use crate::wire::{AnyVersion, Context, Mode};
use core::fmt;
use core::marker::PhantomData;
use std::vec::Vec;

/// A message of the type `M` that owns its bytes, so a program can keep it or send it to another thread or task.
///
/// [`Connection::call_owned`](crate::Connection::call_owned) returns responses in this form.
///
/// ```
/// use kafka_codec::api::heartbeat::HeartbeatResponse;
/// use kafka_codec::OwnedMessage;
///
/// let response = OwnedMessage::<HeartbeatResponse<'static>>::new(0, vec![0, 27])?;
/// let other_thread = std::thread::spawn(move || response.get().error_code);
/// assert_eq!(other_thread.join().unwrap(), 27);
/// # Ok::<(), kafka_codec::Error>(())
/// ```
#[derive(Clone)]
pub struct OwnedMessage<M> {
    bytes: Vec<u8>,
    cx: Context,
    message: PhantomData<fn() -> M>,
}

impl<M: Message<'static>> OwnedMessage<M> {
    /// Checks a message of this version, without its header, and keeps its bytes.
    ///
    /// # Errors
    /// The errors of [`Message::decode`].
    pub fn new(version: i16, bytes: Vec<u8>) -> Result<Self> {
        let cx = Context::of_message(&M::SCHEMA, Mode::default(), version)?;
        super::decode::<AnyVersion, M::With<'_>>(cx, &bytes)?;
        Ok(Self { bytes, cx, message: PhantomData })
    }

    /// Returns the struct of the message. Each call decodes the bytes again, so keep the result while you use it.
    pub fn get(&self) -> M::With<'_> {
        // Never fails, since `new` has decoded the same bytes.
        super::decode::<AnyVersion, _>(self.cx, &self.bytes).unwrap_or(FieldType::DEFAULT)
    }

    /// Returns the version of the message.
    pub fn version(&self) -> i16 {
        self.cx.version().into()
    }

    /// Returns the bytes of the message, without its header.
    pub fn bytes(&self) -> &[u8] {
        &self.bytes
    }
}

impl<M: Message<'static>> fmt::Debug for OwnedMessage<M>
where
    for<'a> M::With<'a>: fmt::Debug,
{
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.get().fmt(f)
    }
}

/// Returns the bytes that `encode` writes, in a new vector. `encode` is any function that writes to the start of a
/// buffer and returns the number of bytes. If it needs a larger buffer, it is called again with one.
///
/// ```
/// use kafka_codec::api::metadata::MetadataRequest;
/// use kafka_codec::frame::{self, RequestHeader};
/// use kafka_codec::{Message, encode_to_vec};
///
/// let header = RequestHeader::of(&MetadataRequest::SCHEMA, 12, 7, Some("me"));
/// let request = MetadataRequest::default();
/// let frame = encode_to_vec(|buffer| Ok(frame::encode_request(&header, &request, buffer)?.len()))?;
/// assert_eq!(frame.len(), 21);
/// # Ok::<(), kafka_codec::Error>(())
/// ```
///
/// # Errors
/// The errors of `encode`, unless a larger buffer avoids them.
pub fn encode_to_vec(mut encode: impl FnMut(&mut [u8]) -> Result<usize>) -> Result<Vec<u8>> {
    let mut buffer = std::vec![0; 256];
    loop {
        match encode(&mut buffer) {
            Ok(len) => {
                buffer.truncate(len);
                return Ok(buffer);
            }
            Err(error) => match error.needed() {
                // A `BatchBuilder` asks for room for only one more record. Doubling keeps the total work linear.
                Some(need) if need > buffer.len() => buffer.resize(need.max(2 * buffer.len()), 0),
                _ => return Err(error),
            },
        }
    }
}
