//! Rewrites the encrypted part of a server's handshake. Anyone on the path can choose those bytes, since the keys are agreed
//! before the server has proved who it is. Also finds the nonces of the client's records.

use aes_gcm::aead::{Aead, Payload};
use aes_gcm::{Aes128Gcm, KeyInit};
use embedded_tls::Sha256;
use hkdf::Hkdf;
use std::collections::HashMap;
use std::sync::Mutex;

const HEADER_LEN: usize = 5;
const TAG_LEN: usize = 16;
const ENCRYPTED: u8 = 23;
const SERVER_HANDSHAKE: &str = "SERVER_HANDSHAKE_TRAFFIC_SECRET";
const CLIENT_TRAFFIC: &str = "CLIENT_TRAFFIC_SECRET_0";

/// The secrets of the last handshake, by their labels.
#[derive(Debug, Default)]
pub(crate) struct Keys(Mutex<HashMap<String, Vec<u8>>>);

impl rustls::KeyLog for Keys {
    fn log(&self, label: &str, _: &[u8], secret: &[u8]) {
        self.0.lock().unwrap().insert(label.into(), secret.to_vec());
    }
}

impl Keys {
    /// Passes the plaintext of the first encrypted record in `flight` to `edit`. Its last byte is the content type.
    pub(crate) fn rewrite(&self, flight: &mut Vec<u8>, edit: impl FnOnce(&mut Vec<u8>)) {
        let end_of = |start: usize| {
            start
                + HEADER_LEN
                + usize::from(u16::from_be_bytes([flight[start + 3], flight[start + 4]]))
        };
        let mut start = 0;
        while flight[start] != ENCRYPTED {
            start = end_of(start);
        }
        let record = start..end_of(start);
        // The nonce of the first record is the IV.
        let cipher = Aes128Gcm::new(&self.expand::<16>(SERVER_HANDSHAKE, "key").into());
        let nonce = self.expand::<12>(SERVER_HANDSHAKE, "iv").into();
        let (aad, msg) = flight[record.clone()].split_at(HEADER_LEN);
        let mut plaintext = cipher.decrypt(&nonce, Payload { aad, msg }).unwrap();
        edit(&mut plaintext);
        let [high, low] = ((plaintext.len() + TAG_LEN) as u16).to_be_bytes();
        let header = [ENCRYPTED, 3, 3, high, low];
        let sealed = cipher.encrypt(&nonce, Payload { aad: &header, msg: &plaintext }).unwrap();
        flight.splice(record, header.into_iter().chain(sealed));
    }

    /// Returns the sequence number in the nonce of each record that the client has sent after the handshake.
    pub(crate) fn sequence_numbers(&self, records: &[Vec<u8>]) -> Vec<u8> {
        let cipher = Aes128Gcm::new(&self.expand::<16>(CLIENT_TRAFFIC, "key").into());
        let opens = |record: &[u8], number: u8| {
            let mut nonce = self.expand::<12>(CLIENT_TRAFFIC, "iv");
            nonce[11] ^= number;
            let (aad, msg) = record.split_at(HEADER_LEN);
            cipher.decrypt(&nonce.into(), Payload { aad, msg }).is_ok()
        };
        let number_of = |record| (0..=u8::MAX).find(|number| opens(record, *number)).unwrap();
        records.iter().map(|record| number_of(record)).collect()
    }

    /// Derives a key as in RFC 8446, 7.1.
    fn expand<const N: usize>(&self, secret: &str, label: &str) -> [u8; N] {
        let label = format!("tls13 {label}");
        let info = [&[0, N as u8, label.len() as u8], label.as_bytes(), &[0]].concat();
        let mut key = [0; N];
        let secret = &self.0.lock().unwrap()[secret];
        Hkdf::<Sha256>::from_prk(secret).unwrap().expand(&info, &mut key).unwrap();
        key
    }
}
