//! Checks a broker's certificates and signature with `rustls-webpki`.

use crate::status::cause::TlsFault;
use crate::transport::tls::algorithm::{MAX_METHODS, Method};
use crate::transport::tls::settings::Trust;
use core::time::Duration;
use der::{Encode as _, Tag, asn1::AnyRef};
use embedded_tls::{
    Aes128GcmSha256, CertificateEntryRef, CertificateRef, CertificateVerifyRef, Sha256, TlsError,
    TlsVerifier,
};
use heapless::Vec;
use p256::ecdsa::signature::digest::Digest as _;
use rustls_pki_types::{CertificateDer, ServerName, SignatureVerificationAlgorithm, UnixTime};
use webpki::{EndEntityCert, Error, KeyUsage, RawPublicKeyEntity};

/// The length of an RSA key of 4,096 bits in DER.
const MAX_KEY_LEN: usize = 552;
/// The number of certificates that `embedded-tls` takes from a broker.
const MAX_CERTIFICATES: usize = 16;
/// The text that a broker signs between 64 spaces and the digest of the handshake. See RFC 8446, 4.4.3.
const CONTEXT: &[u8; 34] = b"TLS 1.3, server CertificateVerify\0";

// A method without room would be left out of the path check.
#[cfg(all(feature = "tls-p384", feature = "tls-rsa"))]
const _: () = {
    use crate::transport::tls::algorithm::{P256, P384};
    use crate::transport::tls::rsa::RSA;
    assert!(P256.0.len() + P384.0.len() + RSA.0.len() <= MAX_METHODS);
};

/// Checks the broker of one handshake.
pub(super) struct Verifier<'a> {
    trust: Trust<'a>,
    host: ServerName<'a>,
    now: Option<UnixTime>,
    proof: Proof,
}

/// The last thing that the broker has proved.
#[expect(clippy::large_enum_variant, reason = "there is no allocator")]
pub(super) enum Proof {
    None,
    /// A trusted CA vouches that this key belongs to the host.
    Certificate {
        key: Vec<u8, MAX_KEY_LEN>,
        transcript: [u8; 32],
    },
    /// The broker has that key.
    Signature,
    /// The broker is refused, for a reason that a `TlsError` cannot carry.
    Refused(TlsFault),
}

impl<'a> Verifier<'a> {
    pub(super) fn new(trust: Trust<'a>, host: ServerName<'a>, now: Option<UnixTime>) -> Self {
        Self { trust, host, now, proof: Proof::None }
    }

    pub(super) fn proof(&self) -> &Proof {
        &self.proof
    }

    fn check_certificate(
        &self,
        transcript: &Sha256,
        sent: &CertificateRef<'_>,
    ) -> Result<Proof, TlsFault> {
        let chain = sent.entries.iter().filter_map(|entry| match *entry {
            CertificateEntryRef::X509(der) => Some(CertificateDer::from(der)),
            CertificateEntryRef::RawPublicKey(_) => None,
        });
        let chain: Vec<_, MAX_CERTIFICATES> = chain.take(MAX_CERTIFICATES).collect();
        let (Proof::None, [own, intermediates @ ..]) = (&self.proof, chain.as_slice()) else {
            return Err(TlsFault::BadCertificate);
        };
        let certificate = EndEntityCert::try_from(own).map_err(fault_of)?;
        match self.check_dates_and_path(&certificate, intermediates) {
            // `openssl req -x509` marks a self-signed certificate as that of a CA. Dates are checked before this.
            Err(Error::CaUsedAsEndEntity) if self.trust.roots.contains(&own.as_ref()) => {}
            result => result.map_err(fault_of)?,
        }
        certificate.verify_is_valid_for_subject_name(&self.host).map_err(fault_of)?;
        Ok(Proof::Certificate {
            key: public_key(own)?,
            transcript: transcript.clone().finalize().into(),
        })
    }

    fn check_dates_and_path(
        &self,
        certificate: &EndEntityCert<'_>,
        intermediates: &[CertificateDer<'_>],
    ) -> Result<(), Error> {
        // webpki always checks dates. To ignore them, it gets the first time at which all certificates of the path are valid.
        // Each round moves on to the start date of another one.
        let mut time = self.now.unwrap_or(UnixTime::since_unix_epoch(Duration::ZERO));
        loop {
            match self.check_path(certificate, intermediates, time) {
                Err(Error::CertNotValidYet { not_before, .. }) if self.now.is_none() => {
                    time = not_before
                }
                result => return result,
            }
        }
    }

    fn check_path(
        &self,
        certificate: &EndEntityCert<'_>,
        intermediates: &[CertificateDer<'_>],
        time: UnixTime,
    ) -> Result<(), Error> {
        let mut methods = Vec::<&dyn SignatureVerificationAlgorithm, MAX_METHODS>::new();
        for method in self.trust.methods() {
            let kind = |it: &dyn SignatureVerificationAlgorithm| {
                (it.public_key_alg_id(), it.signature_alg_id())
            };
            if methods.iter().all(|known| kind(*known) != kind(method)) {
                let _ = methods.push(method);
            }
        }
        // With one root at a time, their number needs no limit. Signatures are checked only for a root whose name matches.
        let mut refusal = Error::UnknownIssuer;
        for root in self.trust.roots {
            let root = CertificateDer::from(*root);
            let (anchors, usage) =
                ([webpki::anchor_from_trusted_cert(&root)?], KeyUsage::server_auth());
            match certificate.verify_for_usage(
                &methods,
                &anchors,
                intermediates,
                time,
                usage,
                None,
                None,
            ) {
                Ok(_) => return Ok(()),
                Err(Error::UnknownIssuer) => {}
                Err(error) => refusal = error,
            }
        }
        Err(refusal)
    }

    fn check_signature(&self, sent: &CertificateVerifyRef<'_>) -> Result<Proof, TlsFault> {
        let Proof::Certificate { key, transcript } = &self.proof else {
            return Err(TlsFault::BadCertificate);
        };
        let is_sent = |method: &&Method| method.scheme == Some(sent.signature_scheme);
        let method = self.trust.methods().find(is_sent).ok_or(TlsFault::UnsupportedAlgorithm)?;
        let message = [b' '; 64].iter().chain(CONTEXT).chain(transcript).copied();
        let message: Vec<u8, { 64 + CONTEXT.len() + 32 }> = message.collect();
        RawPublicKeyEntity::try_from(&key.as_slice().into())
            .and_then(|key| key.verify_signature(method, &message, sent.signature))
            .map_err(|_| TlsFault::BadCertificate)?;
        Ok(Proof::Signature)
    }

    fn conclude(&mut self, result: Result<Proof, TlsFault>) -> Result<(), TlsError> {
        let outcome = if result.is_ok() { Ok(()) } else { Err(TlsError::InvalidCertificate) };
        self.proof = result.unwrap_or_else(Proof::Refused);
        outcome
    }
}

impl TlsVerifier<Aes128GcmSha256> for Verifier<'_> {
    // The name from `new` counts: for an IP address, this is not called.
    fn set_hostname_verification(&mut self, _: &str) -> Result<(), TlsError> {
        Ok(())
    }

    fn verify_certificate(
        &mut self,
        transcript: &Sha256,
        sent: CertificateRef<'_>,
    ) -> Result<(), TlsError> {
        self.conclude(self.check_certificate(transcript, &sent))
    }

    fn verify_signature(&mut self, sent: CertificateVerifyRef<'_>) -> Result<(), TlsError> {
        self.conclude(self.check_signature(&sent))
    }
}

/// Returns a copy of a certificate's SubjectPublicKeyInfo. The next record overwrites the certificate.
fn public_key(certificate: &CertificateDer<'_>) -> Result<Vec<u8, MAX_KEY_LEN>, TlsFault> {
    // `subject_public_key_info` needs an allocator. An anchor has the same bytes, without their tag and length.
    let content =
        webpki::anchor_from_trusted_cert(certificate).map_err(fault_of)?.subject_public_key_info;
    let mut key = Vec::from_array([0; MAX_KEY_LEN]);
    let encoded = AnyRef::new(Tag::Sequence, &content).and_then(|it| it.encode_to_slice(&mut key));
    let len = encoded.map_err(|_| TlsFault::UnsupportedAlgorithm)?.len();
    key.truncate(len);
    Ok(key)
}

fn fault_of(error: Error) -> TlsFault {
    match error {
        // The CA of another cluster often has the same name, and differs only in its key.
        Error::UnknownIssuer | Error::InvalidSignatureForPublicKey => TlsFault::UnknownCa,
        Error::CertNotValidForName(_) => TlsFault::WrongName,
        Error::CertExpired { .. } | Error::CertNotValidYet { .. } | Error::InvalidCertValidity => {
            TlsFault::Expired
        }
        Error::UnsupportedSignatureAlgorithmContext(_)
        | Error::UnsupportedSignatureAlgorithmForPublicKeyContext(_) => {
            TlsFault::UnsupportedAlgorithm
        }
        _ => TlsFault::BadCertificate,
    }
}
