//! Runs the signature vectors of Project Wycheproof through the verifiers of TLS on devices: `./check.sh wycheproof`.
//!
//! A signature has to pass if it is valid, and devices support its key length and parameters. Every other one has to fail,
//! including those that Wycheproof merely calls acceptable.

use kafka_edge::tls::{P256, P384, RSA};
use rustls_pki_types::alg_id::{self, AlgorithmIdentifier};
use std::ops::RangeInclusive;
use wycheproof::HashFunction::{Sha2_256, Sha2_384, Sha2_512};
use wycheproof::{Mgf, TestResult, ecdsa, rsa_pkcs1_verify, rsa_pss_verify};

const RSA_BITS: RangeInclusive<usize> = 2_048..=4_096;

/// One signature, and the verdict that it has to get.
struct Vector<'a> {
    id: usize,
    key: &'a [u8],
    message: &'a [u8],
    signature: &'a [u8],
    must_pass: bool,
}

/// The verdicts on the vectors of one kind of signature.
#[derive(Default)]
struct Tally {
    passed: usize,
    refused: usize,
    wrong: Vec<String>,
}

impl Tally {
    fn verify(&mut self, set: &str, kind: [AlgorithmIdentifier; 2], vector: Vector<'_>) {
        let mut verifiers =
            [P256, P384, RSA].into_iter().flat_map(|algorithm| algorithm.verifiers());
        let verifier = verifiers.find(|it| [it.public_key_alg_id(), it.signature_alg_id()] == kind);
        let verifier = verifier.expect("devices have this kind of signature");
        match verifier.verify_signature(vector.key, vector.message, vector.signature).is_ok() {
            passes if passes != vector.must_pass => {
                self.wrong.push(format!("{set}, vector {}: passes: {passes}", vector.id));
            }
            true => self.passed += 1,
            false => self.refused += 1,
        }
    }
}

fn main() {
    for (name, check) in
        [("RSA PKCS #1", pkcs1 as fn(&mut Tally)), ("RSA-PSS", pss), ("ECDSA", curves)]
    {
        let mut tally = Tally::default();
        check(&mut tally);
        let Tally { passed, refused, wrong } = tally;
        println!(
            "{name}: {passed} signatures pass, {refused} are refused, {} get a wrong verdict",
            wrong.len()
        );
        assert!(wrong.is_empty(), "{wrong:#?}");
        assert!(passed > 0 && refused > 0, "the vectors of {name} are missing");
    }
}

fn pkcs1(tally: &mut Tally) {
    for name in rsa_pkcs1_verify::TestName::all() {
        for group in rsa_pkcs1_verify::TestSet::load(name).unwrap().test_groups {
            let signature = match group.hash {
                Sha2_256 => alg_id::RSA_PKCS1_SHA256,
                Sha2_384 => alg_id::RSA_PKCS1_SHA384,
                Sha2_512 => alg_id::RSA_PKCS1_SHA512,
                _ => continue,
            };
            let is_supported = RSA_BITS.contains(&group.key_size);
            for test in &group.tests {
                let vector = Vector {
                    id: test.tc_id,
                    key: &group.asn_key,
                    message: &test.msg,
                    signature: &test.sig,
                    must_pass: is_supported && test.result == TestResult::Valid,
                };
                tally.verify(&format!("{name:?}"), [alg_id::RSA_ENCRYPTION, signature], vector);
            }
        }
    }
}

fn pss(tally: &mut Tally) {
    for name in rsa_pss_verify::TestName::all() {
        for group in rsa_pss_verify::TestSet::load(name).unwrap().test_groups {
            let (signature, digest_len) = match group.hash {
                Sha2_256 => (alg_id::RSA_PSS_SHA256, 32),
                Sha2_384 => (alg_id::RSA_PSS_SHA384, 48),
                Sha2_512 => (alg_id::RSA_PSS_SHA512, 64),
                _ => continue,
            };
            let is_supported = RSA_BITS.contains(&group.key_size)
                && (group.mgf, group.mgf_hash, group.salt_size)
                    == (Mgf::Mgf1, Some(group.hash), digest_len);
            // A signature that is invalid for other parameters may be valid for ours.
            for test in
                group.tests.iter().filter(|test| is_supported || test.result == TestResult::Valid)
            {
                let vector = Vector {
                    id: test.tc_id,
                    key: &group.asn_key,
                    message: &test.msg,
                    signature: &test.sig,
                    must_pass: is_supported && test.result == TestResult::Valid,
                };
                tally.verify(&format!("{name:?}"), [alg_id::RSA_ENCRYPTION, signature], vector);
            }
        }
    }
}

fn curves(tally: &mut Tally) {
    for (name, kind) in [
        (ecdsa::TestName::EcdsaSecp256r1Sha256, [alg_id::ECDSA_P256, alg_id::ECDSA_SHA256]),
        (ecdsa::TestName::EcdsaSecp384r1Sha256, [alg_id::ECDSA_P384, alg_id::ECDSA_SHA256]),
        (ecdsa::TestName::EcdsaSecp384r1Sha384, [alg_id::ECDSA_P384, alg_id::ECDSA_SHA384]),
    ] {
        for group in ecdsa::TestSet::load(name).unwrap().test_groups {
            for test in &group.tests {
                let vector = Vector {
                    id: test.tc_id,
                    key: &group.key.key,
                    message: &test.msg,
                    signature: &test.sig,
                    must_pass: test.result == TestResult::Valid,
                };
                tally.verify(&format!("{name:?}"), kind, vector);
            }
        }
    }
}
