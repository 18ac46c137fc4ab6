//! Errors in the settings.

use core::fmt;

/// The reason why [`Settings`](crate::tls::Settings) or a [`PrivateKey`](crate::tls::PrivateKey) cannot be made.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
#[non_exhaustive]
pub enum SettingsError {
    /// The list of trusted CAs is empty.
    NoRoots,
    /// The list of algorithms is empty.
    NoAlgorithms,
    /// The trusted CA with this index is not one certificate in DER.
    InvalidRoot(usize),
    /// The client certificate is not one certificate in DER.
    InvalidCertificate,
    /// The key of the client certificate is not on the curve P-256.
    UnsupportedCertificate,
    /// The private key is not an unencrypted key on the curve P-256 in DER.
    InvalidKey,
    /// The client certificate is for another key.
    KeyMismatch,
}

impl fmt::Display for SettingsError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        const CONVERT: &str =
            "is not one certificate in DER; `openssl x509 -outform der` converts PEM";
        match self {
            Self::NoRoots => f.write_str("no CA is trusted"),
            Self::NoAlgorithms => f.write_str("no signature algorithm is named"),
            Self::InvalidRoot(index) => write!(f, "the trusted CA at index {index} {CONVERT}"),
            Self::InvalidCertificate => write!(f, "the client certificate {CONVERT}"),
            Self::UnsupportedCertificate => f.write_str("the key of the client certificate is not on P-256"),
            Self::KeyMismatch => f.write_str("the client certificate is for another key"),
            Self::InvalidKey => f.write_str(
                "the private key is not an unencrypted P-256 key in DER; `openssl pkey -outform der` converts PEM",
            ),
        }
    }
}

impl core::error::Error for SettingsError {}
