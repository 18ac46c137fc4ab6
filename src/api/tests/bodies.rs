//! Writes random bodies in all the forms that a peer can send, valid or not. The codec's encoders write only the usual ones.

use crate::schema::{FieldSchema, Kind, MessageSchema, StructSchema};
use fastrand::Rng;
use std::vec::Vec;

/// Returns a body of this message. About half of them are valid in lenient mode.
pub(super) fn body(message: &MessageSchema, version: i16, rng: &mut Rng) -> Vec<u8> {
    let mut writer = Writer {
        version: version as u8,
        is_flexible: message.is_flexible(version),
        // A single unusual value makes the code fall back, so many bodies must have none or few.
        rarity: rng.choice([4, 20, 100, u32::MAX]).unwrap(),
        rng,
        out: Vec::new(),
    };
    writer.structure(message.body);
    let mut body = writer.out;
    let at = rng.usize(..=body.len());
    match rng.u8(..10) {
        0 => body.truncate(at),
        1 => body.insert(at, rng.u8(..)),
        2 if at < body.len() => body[at] ^= 1 << rng.u8(..8),
        3 if at < body.len() => body[at] = rng.choice([0, 1, 2, 0x7f, 0x80, 0xff]).unwrap(),
        4 => body.push(0),
        _ => {}
    }
    body
}

struct Writer<'r> {
    version: u8,
    is_flexible: bool,
    /// One in this many choices has an unusual form.
    rarity: u32,
    rng: &'r mut Rng,
    out: Vec<u8>,
}

impl Writer<'_> {
    /// Returns `true` if the next value gets a form that only lenient mode accepts.
    fn is_unusual(&mut self) -> bool {
        self.rng.u32(..self.rarity) == 0
    }

    /// Returns `true` if the next value gets a form that no mode accepts.
    fn is_faulty(&mut self) -> bool {
        self.is_unusual() && self.rng.u8(..10) == 0
    }

    fn structure(&mut self, of: &StructSchema) {
        for row in of.fields() {
            if row.in_line(self.version) {
                self.field(of, row);
            }
        }
        if self.is_flexible {
            self.tagged_fields(of);
        }
    }

    fn tagged_fields(&mut self, of: &StructSchema) {
        let mut tags = Vec::new();
        for row in of.fields() {
            if let Some(tag) = row.tag()
                && (row.versions().contains(self.version) && self.rng.bool() || self.is_faulty())
            {
                tags.push(u32::from(tag));
            }
        }
        if self.rng.u8(..6) == 0 {
            tags.push(self.rng.u32(32..200));
        }
        if self.is_unusual() {
            tags.extend(tags.first().copied());
            self.rng.shuffle(&mut tags);
        }
        self.varint(tags.len() as u32);
        for tag in tags {
            self.varint(tag);
            let start = self.out.len();
            match of.tagged(tag) {
                Some((_, row)) => self.field(of, row),
                None => self.random_bytes(|writer| writer.size(true)),
            }
            let value = self.out.split_off(start);
            // Lenient mode ignores the size of a known field.
            let is_wrong = of.tagged(tag).is_some() && self.is_unusual();
            self.varint(value.len() as u32 + u32::from(is_wrong));
            self.out.extend(value);
        }
    }

    fn field(&mut self, of: &StructSchema, row: &FieldSchema) {
        let is_nullable = row.nullable().contains(self.version);
        let is_null = is_nullable && self.rng.u8(..4) == 0 || self.is_faulty();
        if row.is_array() {
            let count = if is_null { 0 } else { self.size(false) };
            self.length(row, false, (!is_null).then_some(count));
            (0..count).for_each(|_| self.value(of, row, false));
            return;
        }
        if row.kind() == Kind::Struct && is_nullable {
            let markers = if is_null { [0xff, 0x80] } else { [1, 0] };
            let marker = markers[usize::from(self.is_unusual())];
            self.out.push(marker);
        }
        self.value(of, row, is_null);
    }

    fn value(&mut self, of: &StructSchema, row: &FieldSchema, is_null: bool) {
        let kind = row.kind();
        match kind {
            Kind::Struct if is_null => {}
            Kind::Struct => self.structure(of.child(row).unwrap()),
            Kind::Str | Kind::Bytes | Kind::Records if is_null => {
                self.length(row, kind == Kind::Str, None);
            }
            Kind::Str => {
                let size = self.size(true);
                let text = self.rng.choice(["", "é", "€", "😀"]).unwrap();
                let tail = if self.is_faulty() { b"\xc3" } else { text.as_bytes() };
                self.length(row, true, Some(size + tail.len()));
                self.out.resize(self.out.len() + size, self.rng.u8(..0x80));
                self.out.extend(tail);
            }
            Kind::Bytes | Kind::Records => self.random_bytes(|writer| {
                let size = writer.size(true);
                writer.length(row, false, Some(size));
                size
            }),
            Kind::Bool => {
                let value = if self.is_unusual() { self.rng.u8(..) } else { self.rng.u8(..2) };
                self.out.push(value);
            }
            _ => self.random_bytes(|_| kind.size().into()),
        }
    }

    /// Writes as many bytes as `begin` returns.
    fn random_bytes(&mut self, begin: impl FnOnce(&mut Self) -> usize) {
        let (size, start) = (begin(self), self.out.len());
        self.out.resize(start + size, 0);
        self.rng.fill(&mut self.out[start..]);
    }

    /// Returns a number of bytes or elements: mostly a small one, or else one at which the form of a length changes or a
    /// limit begins.
    fn size(&mut self, is_bytes: bool) -> usize {
        let large = match self.rng.u8(..100) {
            // Nested long arrays would only take time.
            _ if self.out.len() > 300 => None,
            0..3 => Some(127),
            3..5 => Some(256),
            5 if is_bytes => self.rng.choice([16_383, 32_767]),
            _ => None,
        };
        large.map_or(self.rng.usize(..4), |size| size - 1 + self.rng.usize(..3))
    }

    fn length(&mut self, row: &FieldSchema, is_narrow: bool, length: Option<usize>) {
        let null = if self.is_unusual() { -2 } else { -1 };
        let length = length.map_or(null, |length| length as i32);
        if self.is_flexible && !row.is_classic() {
            self.varint((length + 1) as u32);
        } else {
            self.out.extend(&length.to_be_bytes()[if is_narrow { 2 } else { 0 }..]);
        }
    }

    fn varint(&mut self, value: u32) {
        let shortest = (32 - (value | 1).leading_zeros()).div_ceil(7);
        let size = if self.is_unusual() { self.rng.u32(shortest..=5) } else { shortest };
        for position in 0..size {
            let more = if position + 1 < size { 0x80 } else { 0 };
            self.out.push((value >> (7 * position)) as u8 & 0x7f | more);
        }
    }
}
