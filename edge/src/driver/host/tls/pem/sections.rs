//! Finds the sections of a PEM file, as people save it. The firmware's build includes this file too.

use rustls_pki_types::CertificateDer;
use rustls_pki_types::pem::PemObject;

const BEGIN: &str = "-----BEGIN ";

/// Undoes what editors and `cat` do to PEM: UTF-16, byte order marks, indentation, and two sections in one line.
pub(crate) fn normalize(file: &[u8]) -> String {
    let (text, ..) = encoding_rs::UTF_8.decode(file);
    let text = text.replace('\u{feff}', "").replace(BEGIN, &format!("\n{BEGIN}"));
    Vec::from_iter(text.split(['\r', '\n']).map(str::trim)).join("\n")
}

/// Returns all certificates of a file, and ignores its other sections, such as keys.
///
/// # Errors
/// A text such as `2 is damaged`, which begins with the number of the first certificate that cannot be read.
pub(crate) fn certificates(file: &[u8]) -> Result<Vec<CertificateDer<'static>>, String> {
    let mut all = Vec::new();
    // The parser would skip a section whose first line it does not know, so it gets one at a time.
    for section in normalize(file).split(BEGIN) {
        let (label, _) = section.split_once("-----").unwrap_or_default();
        let mut marks = section.matches("CERTIFICATE-").count();
        if let Ok(certificate) =
            CertificateDer::from_pem_slice(format!("{BEGIN}{section}").as_bytes())
        {
            all.push(certificate);
            marks = marks.saturating_sub(2);
        }
        let fault = match label {
            // Its trust settings can forbid its use, so it must not be read without them.
            "TRUSTED CERTIFICATE" | "X509 CERTIFICATE" => {
                &format!("is a {label}: convert it with `openssl x509 -in FILE`")
            }
            "PKCS7" => "is in PKCS #7: convert it with `openssl pkcs7 -print_certs -in FILE`",
            _ if marks > 0 => "is damaged or cut off",
            _ => continue,
        };
        return Err(format!("{} {fault}", all.len() + 1));
    }
    Ok(all)
}
