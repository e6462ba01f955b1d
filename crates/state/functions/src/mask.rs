//! Hides the secrets in the URLs of functions and subscriptions. A URL does not have to be valid.

use sha2::{Digest, Sha256};
use squorum_types::Feature;
use url::Url;

pub const MASK: &str = "****";
/// Number of hexadecimal digits of a path's SHA-256 digest that follow its mask. They tell URLs apart,
/// and reveal only 16 bits of a secret.
const TAG_DIGITS: usize = 4;

/// Returns the form of a subscription's URL that is stored without encryption.
pub fn stored_url(url: &str, feature_level: u32) -> String {
    match Feature::SecretPaths.is_enabled_at(feature_level) {
        true => mask_secrets(url),
        false => mask_query(url),
    }
}

/// Replaces the password in a URL with asterisks, and leaves the rest exactly as it is, as the lists
/// of the SNS API do. Use [`mask_secrets`] for any other output.
pub fn mask_password(url: &str) -> String {
    let masked = split_credentials(url).and_then(|(scheme, credentials, host)| {
        let (user, _) = credentials.split_once(':')?;
        Some(format!("{scheme}://{user}:{MASK}{host}"))
    });
    masked.unwrap_or_else(|| url.to_owned())
}

/// Masks the path of a URL in addition to everything that [`mask_query`] does, as in
/// `https://example.com/****5c1e`. Masking the result again does not change it.
pub fn mask_secrets(url: &str) -> String {
    let url = mask_query(url);
    let (start, rest) = url.split_at(url.find(['?', '#']).unwrap_or(url.len()));
    let scheme_end = start.find("://").filter(|at| !start[..*at].contains('/'));
    let (scheme, address) = start.split_at(scheme_end.map_or(0, |at| at + "://".len()));
    let is_masked = |path: &str| path.starts_with(MASK) && path.len() == MASK.len() + TAG_DIGITS;
    match address.split_once(['/', '\\']) {
        Some((host, path)) if !path.is_empty() && !is_masked(path) => {
            let digest = Sha256::digest(format!("/{path}"));
            format!(
                "{scheme}{host}/{MASK}{:02x}{:02x}{rest}",
                digest[0], digest[1]
            )
        }
        _ => url,
    }
}

/// Masks the password, a user name without a password, the values in the query, and the fragment.
pub fn mask_query(url: &str) -> String {
    let url = match split_credentials(url) {
        // In an invalid URL, the `@` may be part of the query, so the rest cannot be shown either.
        Some((scheme, credentials, _)) if credentials.contains(['?', '#']) => {
            return format!("{scheme}://{MASK}");
        }
        Some((scheme, credentials, host)) => match credentials.split_once(':') {
            None | Some((_, "")) => format!("{scheme}://{MASK}{host}"),
            Some((user, _)) => format!("{scheme}://{user}:{MASK}{host}"),
        },
        None => url.to_owned(),
    };
    let (url, fragment) = match url.split_once('#') {
        Some((url, _)) => (url, format!("#{MASK}")),
        None => (url.as_str(), String::new()),
    };
    let Some((path, query)) = url.split_once('?') else {
        return format!("{url}{fragment}");
    };
    let parameters = query.split('&').map(|it| match it.split_once('=') {
        // A token without a name may end in base64 padding.
        Some((name, value)) if !matches!(value, "" | "=") => format!("{name}={MASK}"),
        _ => MASK.to_owned(),
    });
    format!("{path}?{}{fragment}", Vec::from_iter(parameters).join("&"))
}

/// Applies [`mask_secrets`] to each URL in a text, such as an error message that quotes its input.
pub fn mask_urls(text: &str) -> String {
    let is_delimiter = |it: char| it.is_whitespace() || matches!(it, '"' | '`');
    let words = text.split_inclusive(is_delimiter).map(|part| {
        let (word, delimiter) = part.split_at(part.trim_end_matches(is_delimiter).len());
        match word.contains("://") {
            true => mask_secrets(word) + delimiter,
            false => part.to_owned(),
        }
    });
    words.collect()
}

/// Splits a URL into its scheme, its credentials and the rest, which starts with `@`.
fn split_credentials(url: &str) -> Option<(&str, &str, &str)> {
    let (scheme, rest) = url.split_once("://")?;
    // In an invalid URL, the password may contain an unescaped delimiter.
    let searched = match Url::parse(url) {
        Ok(_) => rest.split(['/', '?', '#']).next()?,
        Err(_) => rest,
    };
    let (credentials, host) = rest.split_at(searched.rfind('@')?);
    Some((scheme, credentials, host))
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    use super::*;

    #[test]
    fn tokens_are_masked_wherever_a_url_commonly_has_them() {
        for (url, masked) in [
            ("http://h/a", "http://h/a"),
            ("http://h/a?token=s&b=s", "http://h/a?token=****&b=****"),
            ("http://h?s&s=&s==", "http://h?****&****&****"),
            ("http://h/?a=s@s;b=s?s", "http://h/?a=****"),
            ("http://h/#a=s?b", "http://h/#****"),
            ("http://s@h/", "http://****@h/"),
            ("http://s:@h/", "http://****@h/"),
            ("http://u:s@h/?a=s", "http://u:****@h/?a=****"),
            ("http://u:s?s@h/", "http://****"),
            ("http://[/?a=s@s", "http://****"),
            ("h/hook?a=s", "h/hook?a=****"),
        ] {
            assert_eq!(mask_query(url), masked);
            assert_eq!(mask_query(masked), masked);
        }
        assert_eq!(
            mask_urls("why?\n2 | a=\"http://u:s@h/?b=s\" is `http://h?s`"),
            "why?\n2 | a=\"http://u:****@h/?b=****\" is `http://h?****`"
        );
        assert_eq!(mask_password("http://u:p@h?a=b"), "http://u:****@h?a=b");
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: RngSeed::Fixed(1), ..ProptestConfig::default() })]

        #[test]
        fn every_stored_form_is_shown_alike_and_without_its_path(
            start in "(https?://)?(u:p@|u@)?(h|h:81|\\[::1\\])/([a-z.*:@]{0,5}/){0,3}",
            end in "(/[a-z]{0,3})?(\\?[a-z=&/]{0,6})?(#[a-z/?]{0,3})?",
        ) {
            let url = format!("{start}SECRET{end}");
            let shown = mask_secrets(&url);
            prop_assert!(!shown.contains("SECRET"), "{shown}");
            prop_assert_eq!(stored_url(&url, 18), shown.as_str());
            prop_assert!(stored_url(&url, 17).contains("SECRET"));
            for mask in [mask_password, mask_query, mask_secrets] {
                prop_assert_eq!(mask_secrets(&mask(&url)), shown.as_str());
            }
        }
    }

    #[test]
    fn paths_stay_distinct_and_other_endpoints_stay_whole() {
        assert_ne!(mask_secrets("http://h/a/1"), mask_secrets("http://h/a/2"));
        for text in [
            "http://h",
            "http://h/",
            "arn:aws:sqs:us-east-1:000000000000:q",
        ] {
            assert_eq!(mask_secrets(text), text);
        }
    }
}
