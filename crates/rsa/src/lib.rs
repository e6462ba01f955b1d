//! Creates RSA signatures with PKCS #1 v1.5 padding, using the C interface of AWS-LC.
//!
//! SNS signs notifications with SHA-1 by default, which the safe `aws-lc-rs` wrapper can verify but
//! not create. An implementation in pure Rust takes about five times as long.
#![expect(unsafe_code)]

use std::mem::MaybeUninit;
use std::ptr::NonNull;

use aws_lc_rs::digest::{SHA1_FOR_LEGACY_USE_ONLY, SHA256, digest};
use aws_lc_sys as ffi;
use thiserror::Error;

#[derive(Clone, Copy, Debug, Error, PartialEq, Eq)]
pub enum Error {
    #[error("the key is not an RSA private key in PKCS #8 format")]
    InvalidKey,
    #[error("the RSA operation failed")]
    Failed,
}

#[derive(Clone, Copy, Debug)]
pub enum Digest {
    Sha1,
    Sha256,
}

#[derive(Debug)]
pub struct PrivateKey(NonNull<ffi::RSA>);

// SAFETY: An `RSA` is not tied to a thread, and this type holds the only reference to it.
unsafe impl Send for PrivateKey {}
// SAFETY: AWS-LC's `rsa.h` documents that the signing functions can be called concurrently.
unsafe impl Sync for PrivateKey {}

impl PrivateKey {
    pub fn from_pkcs8(der: &[u8]) -> Result<PrivateKey, Error> {
        let mut input = MaybeUninit::uninit();
        // SAFETY: `CBS_init` initializes `input`, which is used only while `der` is borrowed. The
        // parser returns an owned key or null. `get1` takes a reference of its own, so the `RSA`
        // outlives the key that contained it.
        let rsa = unsafe {
            ffi::CBS_init(input.as_mut_ptr(), der.as_ptr(), der.len());
            let key = NonNull::new(ffi::EVP_parse_private_key(input.as_mut_ptr()))
                .ok_or(Error::InvalidKey)?;
            let rsa = ffi::EVP_PKEY_get1_RSA(key.as_ptr());
            ffi::EVP_PKEY_free(key.as_ptr());
            rsa
        };
        NonNull::new(rsa).map(PrivateKey).ok_or(Error::InvalidKey)
    }

    pub fn sign(&self, algorithm: Digest, message: &[u8]) -> Result<Vec<u8>, Error> {
        let (id, hash) = match algorithm {
            Digest::Sha1 => (ffi::NID_sha1, digest(&SHA1_FOR_LEGACY_USE_ONLY, message)),
            Digest::Sha256 => (ffi::NID_sha256, digest(&SHA256, message)),
        };
        let (hash, key) = (hash.as_ref(), self.0.as_ptr());
        // SAFETY: `key` is valid until `self` is dropped.
        let mut length = unsafe { ffi::RSA_size(key) };
        let mut signature = vec![0; length as usize];
        let output = signature.as_mut_ptr();
        // SAFETY: `RSA_sign` reads `hash`, and writes at most `RSA_size` bytes to `output`.
        let status =
            unsafe { ffi::RSA_sign(id, hash.as_ptr(), hash.len(), output, &raw mut length, key) };
        (status == 1).then_some(signature).ok_or(Error::Failed)
    }
}

impl Drop for PrivateKey {
    fn drop(&mut self) {
        // SAFETY: This releases the reference that `from_pkcs8` took, and nothing uses it later.
        unsafe { ffi::RSA_free(self.0.as_ptr()) }
    }
}

#[cfg(test)]
mod tests {
    use aws_lc_rs::encoding::AsDer;
    use aws_lc_rs::rsa::{KeyPair, KeySize};
    use aws_lc_rs::signature::{self, KeyPair as _, UnparsedPublicKey};

    use super::*;

    #[test]
    fn signatures_from_concurrent_threads_verify() {
        let pair = KeyPair::generate(KeySize::Rsa2048).unwrap();
        let key = PrivateKey::from_pkcs8(pair.as_der().unwrap().as_ref()).unwrap();
        let sha1 = &signature::RSA_PKCS1_2048_8192_SHA1_FOR_LEGACY_USE_ONLY;
        let sha256 = &signature::RSA_PKCS1_2048_8192_SHA256;
        std::thread::scope(|scope| {
            for (algorithm, verification) in [(Digest::Sha1, sha1), (Digest::Sha256, sha256)] {
                let public = UnparsedPublicKey::new(verification, pair.public_key().as_ref());
                let key = &key;
                scope.spawn(move || {
                    for length in 0..130 {
                        let message: Vec<u8> = (0..length).collect();
                        let signature = key.sign(algorithm, &message).unwrap();
                        public.verify(&message, &signature).unwrap();
                    }
                });
            }
        });
    }

    #[test]
    fn a_truncated_key_and_another_type_of_key_are_rejected() {
        let der = KeyPair::generate(KeySize::Rsa2048)
            .unwrap()
            .as_der()
            .unwrap();
        let other = signature::Ed25519KeyPair::generate().unwrap();
        let other = other.to_pkcs8().unwrap();
        let truncated = (0..der.as_ref().len()).map(|length| &der.as_ref()[..length]);
        for input in truncated.chain([other.as_ref()]) {
            let error = PrivateKey::from_pkcs8(input).unwrap_err();
            assert_eq!(error, Error::InvalidKey);
        }
    }
}
