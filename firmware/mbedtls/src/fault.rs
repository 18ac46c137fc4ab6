//! The meaning of the errors of Mbed TLS.

use embedded_io_async::ErrorKind;
use kafka_edge::{Cause, TlsFault};
use mbedtls_rs::{SessionError, sys};

pub(crate) const OUT_OF_MEMORY: Cause = Cause::Unreachable(ErrorKind::OutOfMemory);

pub(crate) fn tls(fault: TlsFault) -> Cause {
    Cause::Tls(fault, ErrorKind::Other)
}

pub(crate) fn is_alert(error: SessionError) -> bool {
    error == sys::MbedtlsError::new(sys::MBEDTLS_ERR_SSL_FATAL_ALERT_MESSAGE).into()
}

/// Returns the cause of an error. `flags` is the result of verifying the broker's certificate.
pub(crate) fn diagnose_session(error: SessionError, flags: u32) -> Cause {
    use sys::*;
    let code = match error {
        SessionError::MbedTls(error) => error.code().unsigned_abs(),
        SessionError::Io(kind) => return Cause::Unreachable(kind),
    };
    let has = |flag| flags & flag != 0;
    // A code is the sum of a high-level and a low-level one.
    tls(match (-((code & 0x7f80) as i32), -((code & 0x7f) as i32)) {
        (MBEDTLS_ERR_SSL_ALLOC_FAILED | MBEDTLS_ERR_X509_ALLOC_FAILED, _)
        | (MBEDTLS_ERR_PK_ALLOC_FAILED | MBEDTLS_ERR_ECP_ALLOC_FAILED, _)
        | (_, MBEDTLS_ERR_MPI_ALLOC_FAILED | MBEDTLS_ERR_ASN1_ALLOC_FAILED) => {
            return OUT_OF_MEMORY;
        }
        (MBEDTLS_ERR_X509_CERT_VERIFY_FAILED, _) => match () {
            _ if has(MBEDTLS_X509_BADCERT_NOT_TRUSTED) => TlsFault::UnknownCa,
            _ if has(MBEDTLS_X509_BADCERT_CN_MISMATCH) => TlsFault::WrongName,
            _ if has(MBEDTLS_X509_BADCERT_EXPIRED | MBEDTLS_X509_BADCERT_FUTURE) => {
                TlsFault::Expired
            }
            _ => TlsFault::BadCertificate,
        },
        (MBEDTLS_ERR_SSL_BAD_CERTIFICATE, _) => TlsFault::BadCertificate,
        (MBEDTLS_ERR_SSL_BAD_PROTOCOL_VERSION, _) => TlsFault::ProtocolVersion,
        (MBEDTLS_ERR_SSL_BUFFER_TOO_SMALL, _) => TlsFault::BufferTooSmall,
        (MBEDTLS_ERR_PK_UNKNOWN_NAMED_CURVE | MBEDTLS_ERR_PK_UNKNOWN_PK_ALG, _) => {
            TlsFault::UnsupportedAlgorithm
        }
        _ => TlsFault::Other,
    })
}
