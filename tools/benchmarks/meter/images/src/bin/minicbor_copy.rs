//! Copies any CBOR value token by token, with minicbor's tokenizer and encoder. The input has the free memory and the value.
#![no_std]
#![no_main]

use board::interface::FREE_MEMORY;
use minicbor::{Encoder, decode::Tokenizer};

board::entry!(|input| {
    let (buffer, input) = input.split_at_mut_checked(FREE_MEMORY)?;
    let len = board::count(|| {
        let mut encoder = Encoder::new(&mut *buffer);
        for token in Tokenizer::new(input) {
            encoder.encode(token.ok()?).ok()?;
        }
        Some(FREE_MEMORY - encoder.writer().len())
    })?;
    buffer.get(..len).map(board::output)
});
