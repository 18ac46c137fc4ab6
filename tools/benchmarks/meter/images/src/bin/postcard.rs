//! Reads the values of a Metadata response with postcard, in one pass and without containers.
#![no_std]
#![no_main]

use board::interface::Sum;
use serde::Deserialize;

board::entry!(|input| board::count_sum(|| read(input).ok()));

fn read(input: &[u8]) -> postcard::Result<Sum> {
    let (mut from, mut sum) = (postcard::Deserializer::from_bytes(input), Sum::default());
    sum.number(i32::deserialize(&mut from)?);
    for _broker in 0..usize::deserialize(&mut from)? {
        for _ in 0..2 {
            sum.number(i32::deserialize(&mut from)?);
            sum.bytes(<&str>::deserialize(&mut from)?);
        }
    }
    sum.bytes(<&str>::deserialize(&mut from)?);
    sum.number(i32::deserialize(&mut from)?);
    for _topic in 0..usize::deserialize(&mut from)? {
        sum.number(i16::deserialize(&mut from)?);
        sum.bytes(<&str>::deserialize(&mut from)?);
        sum.bytes(<&[u8]>::deserialize(&mut from)?);
        sum.number(bool::deserialize(&mut from)?);
        for _partition in 0..usize::deserialize(&mut from)? {
            sum.number(i16::deserialize(&mut from)?);
            for _ in 0..3 {
                sum.number(i32::deserialize(&mut from)?);
            }
            for _list in 0..3 {
                for _node in 0..usize::deserialize(&mut from)? {
                    sum.number(i32::deserialize(&mut from)?);
                }
            }
        }
        sum.number(i32::deserialize(&mut from)?);
    }
    Ok(sum)
}
