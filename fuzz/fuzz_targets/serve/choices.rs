//! Turns the fuzzer's input into decisions.

use fastrand::Rng;
use kafka_codec::arbitrary;
use kafka_codec::schema::MessageSchema;
use std::cell::{Cell, RefCell};
use std::ops::Range;

/// Each decision mixes one byte of the input into a generator. So inputs with the same prefix begin alike, and even a short
/// input leads through whole connections.
pub struct Choices {
    input: RefCell<std::vec::IntoIter<u8>>,
    seed: Cell<u64>,
    /// One in this number of occasions is a fault, or none if it is 0.
    rarity: usize,
    has_faults: Cell<bool>,
}

impl Choices {
    pub fn new(input: &[u8]) -> Self {
        let rarity = [0, 16, 64, 256][input.first().map_or(0, |byte| usize::from(byte % 4))];
        let input = RefCell::new(Vec::from(input).into_iter());
        Self { input, seed: Cell::new(0), rarity, has_faults: Cell::new(false) }
    }

    /// Returns the generator for one decision.
    pub fn rng(&self) -> Rng {
        let byte = self.input.borrow_mut().next().unwrap_or_default();
        let mut rng = Rng::with_seed(self.seed.get() ^ u64::from(byte));
        self.seed.set(rng.u64(..));
        rng
    }

    pub fn within(&self, range: Range<usize>) -> usize {
        self.rng().usize(range)
    }

    pub fn one_of<T>(&self, values: impl IntoIterator<Item = T, IntoIter: ExactSizeIterator>) -> T {
        self.rng().choice(values).expect("there is a value")
    }

    pub fn flag(&self) -> bool {
        self.rng().bool()
    }

    /// Returns `true` if something goes wrong on this occasion.
    pub fn fault(&self) -> bool {
        let is_fault = self.rarity > 0 && self.within(0..self.rarity) == 0;
        self.has_faults.set(self.has_faults.get() || is_fault);
        is_fault
    }

    pub fn has_faults(&self) -> bool {
        self.has_faults.get()
    }

    /// Returns a delay in milliseconds. Only that of a fault can reach a timeout.
    pub fn delay_ms(&self) -> u64 {
        if self.fault() {
            self.one_of([9_999, 10_000, 30_000, 90_000, 120_000, 360_000, 1 << 40])
        } else {
            self.one_of([0, 0, 0, 1, 99, 101, 1_500])
        }
    }

    /// Returns the most bytes of a read or a write.
    pub fn chunk(&self) -> usize {
        self.one_of([1, 3, 13, 100, 700, usize::MAX])
    }

    pub fn bytes(&self, max_len: usize) -> Vec<u8> {
        let mut rng = self.rng();
        (0..rng.usize(..=max_len)).map(|_| rng.u8(..)).collect()
    }

    /// Returns a valid body with any content.
    pub fn body(&self, schema: &MessageSchema, version: i16) -> Vec<u8> {
        let mut buffer = [0; 400];
        let len = arbitrary::body(schema, version, &self.bytes(40), &mut buffer)
            .or_else(|_| arbitrary::body(schema, version, &[], &mut buffer));
        buffer[..len.expect("the simplest body fits")].to_vec()
    }
}
