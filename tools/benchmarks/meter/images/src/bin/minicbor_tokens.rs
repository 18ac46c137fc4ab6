//! Reads the values of any message with minicbor's tokenizer, which is its counterpart to events.
#![no_std]
#![no_main]

use board::interface::Sum;
use minicbor::{data::Token, decode::Tokenizer};

board::entry!(|input| board::count_sum(|| {
    let mut sum = Sum::default();
    for token in Tokenizer::new(input) {
        match token.ok()? {
            Token::Bool(value) => sum.number(value),
            Token::U8(value) => sum.number(value),
            Token::U16(value) => sum.number(value),
            Token::U32(value) => sum.number(value as i32),
            Token::U64(value) => sum.number(value as i32),
            Token::I8(value) => sum.number(value),
            Token::I16(value) => sum.number(value),
            Token::I32(value) => sum.number(value),
            Token::I64(value) => sum.number(value as i32),
            Token::Bytes(bytes) => sum.bytes(bytes),
            Token::String(text) => sum.bytes(text),
            _ => {}
        }
    }
    Some(sum)
}));
