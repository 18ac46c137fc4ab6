//! Reads the values of a Metadata response with minicbor, in one pass and without containers.
#![no_std]
#![no_main]

use board::interface::Sum;

board::entry!(|input| board::count_sum(|| read(input).ok()));

fn read(input: &[u8]) -> Result<Sum, minicbor::decode::Error> {
    let (mut from, mut sum) = (minicbor::Decoder::new(input), Sum::default());
    // Each struct is an array of its fields.
    from.array()?;
    sum.number(from.i32()?);
    for _broker in 0..from.array()?.unwrap_or(0) {
        from.array()?;
        for _ in 0..2 {
            sum.number(from.i32()?);
            sum.bytes(from.str()?);
        }
    }
    sum.bytes(from.str()?);
    sum.number(from.i32()?);
    for _topic in 0..from.array()?.unwrap_or(0) {
        from.array()?;
        sum.number(from.i16()?);
        sum.bytes(from.str()?);
        sum.bytes(from.bytes()?);
        sum.number(from.bool()?);
        for _partition in 0..from.array()?.unwrap_or(0) {
            from.array()?;
            sum.number(from.i16()?);
            for _ in 0..3 {
                sum.number(from.i32()?);
            }
            for _list in 0..3 {
                for _node in 0..from.array()?.unwrap_or(0) {
                    sum.number(from.i32()?);
                }
            }
        }
        sum.number(from.i32()?);
    }
    Ok(sum)
}
