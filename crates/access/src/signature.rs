//! Signature verification for JWTs: `jsonwebtoken` parses them, `ring` verifies the signatures.
//!
//! `ring` is already part of the program, so no other cryptography library is needed. This supports
//! only what a node needs: four algorithms, and no signing.

use std::sync::Once;

use jsonwebtoken::crypto::{CryptoProvider, JwtVerifier, KeyUtils};
use jsonwebtoken::errors::{Error, ErrorKind};
use jsonwebtoken::signature::{self, Verifier};
use jsonwebtoken::{Algorithm, AlgorithmFamily, DecodingKey, DecodingKeyKind, EncodingKey};
use ring::hmac;
use ring::signature::{
    ECDSA_P256_SHA256_FIXED, ED25519, RSA_PKCS1_2048_8192_SHA256, RsaPublicKeyComponents,
    UnparsedPublicKey,
};

use crate::jwks::ED25519_BYTES;

/// Registers `ring` with `jsonwebtoken` for the whole process. Must be called before the first
/// verification, which would panic otherwise.
pub(crate) fn install() {
    static INSTALLED: Once = Once::new();
    // Fails if a program that embeds a node has registered another provider, which works as well.
    INSTALLED.call_once(|| {
        let _ = PROVIDER.install_default();
    });
}

static PROVIDER: CryptoProvider = CryptoProvider {
    signer_factory: |_: &Algorithm, _: &EncodingKey| Err(ErrorKind::UnsupportedAlgorithm.into()),
    verifier_factory,
    key_utils: KeyUtils::new_unimplemented(),
};

/// Creates a verifier, if the algorithm and the key belong together.
fn verifier_factory(
    algorithm: &Algorithm,
    key: &DecodingKey,
) -> Result<Box<dyn JwtVerifier>, Error> {
    let verifying = match (algorithm, key.family(), key.kind()) {
        (Algorithm::HS256, AlgorithmFamily::Hmac, DecodingKeyKind::SecretOrDer(secret)) => {
            Verifying::Hs256(hmac::Key::new(hmac::HMAC_SHA256, secret))
        }
        (Algorithm::EdDSA, AlgorithmFamily::Ed, DecodingKeyKind::SecretOrDer(key)) => {
            // `with_signed_header` may have appended a header to the bytes of the key.
            let (point, header) = key.split_at(ED25519_BYTES.min(key.len()));
            let key = UnparsedPublicKey::new(&ED25519, point.to_vec());
            Verifying::EdDsa { key, header: header.to_vec() }
        }
        (Algorithm::ES256, AlgorithmFamily::Ec, DecodingKeyKind::SecretOrDer(point)) => {
            Verifying::Es256(UnparsedPublicKey::new(&ECDSA_P256_SHA256_FIXED, point.clone()))
        }
        (Algorithm::RS256, AlgorithmFamily::Rsa, DecodingKeyKind::RsaModulusExponent { n, e }) => {
            Verifying::Rs256(RsaPublicKeyComponents { n: n.clone(), e: e.clone() })
        }
        _ => return Err(ErrorKind::InvalidAlgorithm.into()),
    };
    Ok(Box::new(verifying))
}

/// A key that is ready to verify signatures.
enum Verifying {
    Hs256(hmac::Key),
    Rs256(RsaPublicKeyComponents<Vec<u8>>),
    Es256(UnparsedPublicKey<Vec<u8>>),
    EdDsa {
        key: UnparsedPublicKey<Vec<u8>>,
        /// The signed header, if the library gets another one; otherwise empty. See [`with_signed_header`].
        header: Vec<u8>,
    },
}

/// The key for a JWT whose header had to be changed for the library: it also holds the one that was signed.
pub(crate) fn with_signed_header(key: &DecodingKey, header: &str) -> DecodingKey {
    let mut bytes = key.try_get_as_bytes().unwrap_or_default().to_vec();
    bytes.extend_from_slice(header.as_bytes());
    DecodingKey::from_ed_der(&bytes)
}

impl Verifier<Vec<u8>> for Verifying {
    fn verify(&self, message: &[u8], signature: &Vec<u8>) -> Result<(), signature::Error> {
        let verified = match self {
            Self::Hs256(key) => hmac::verify(key, message, signature),
            Self::Rs256(key) => key.verify(&RSA_PKCS1_2048_8192_SHA256, message, signature),
            Self::Es256(key) => key.verify(message, signature),
            Self::EdDsa { key, header } if header.is_empty() => key.verify(message, signature),
            Self::EdDsa { key, header } => {
                let payload = message.iter().position(|&byte| byte == b'.').unwrap_or_default();
                key.verify(&[header, &message[payload..]].concat(), signature)
            }
        };
        verified.map_err(|_| signature::Error::new())
    }
}

impl JwtVerifier for Verifying {
    fn algorithm(&self) -> Algorithm {
        match self {
            Self::Hs256(_) => Algorithm::HS256,
            Self::Rs256(_) => Algorithm::RS256,
            Self::Es256(_) => Algorithm::ES256,
            Self::EdDsa { .. } => Algorithm::EdDSA,
        }
    }
}
