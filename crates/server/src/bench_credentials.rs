//! Fills in missing arguments of `squorum bench` from the user's AWS profile and from `--queue`.

use squorum_bench::Arguments;
use squorum_client::credentials::{Signer, ca_bundle, endpoint_address, region};
use squorum_client::output::complain;
use squorum_client::reference::{Kind, Reference, ReferenceError};

pub(crate) fn complete(mut arguments: Arguments) -> Result<Arguments, ReferenceError> {
    let queue = arguments.queue.as_ref();
    if let Some(queue) = queue
        .map(|it| Reference::parse(Kind::Queue, it))
        .transpose()?
    {
        arguments.region = queue.region.map(|it| it.to_string()).or(arguments.region);
        arguments.queue_account = queue.account.map(|it| it.to_string());
        arguments.queue = Some(queue.name);
    }
    Ok(with_profile(arguments))
}

/// Fills in the CA bundle, region and credentials, unless they were already set by a flag or an
/// environment variable.
fn with_profile(mut arguments: Arguments) -> Arguments {
    arguments.ca = arguments.ca.or_else(ca_bundle);
    let default_region = || region().as_str().to_owned();
    arguments.region.get_or_insert_with(default_region);
    let has_key = arguments.access_key_id.is_some() || arguments.secret_access_key.is_some();
    let endpoint = arguments.endpoints.first();
    let sts = endpoint.and_then(|url| endpoint_address(url.trim()));
    let Some(sts) = sts.filter(|_| !has_key && !arguments.unsigned) else {
        return arguments;
    };
    match Signer::load(&sts, arguments.ca.as_deref()) {
        Ok(Some(Signer { credentials, .. })) => {
            arguments.access_key_id = Some(credentials.access_key_id);
            arguments.secret_access_key = Some(credentials.secret);
            arguments.session_token = credentials.token;
        }
        Ok(None) => {}
        // Continue anyway, because a cluster with authentication disabled accepts any key.
        Err(error) => complain(format!(
            "squorum: warning: could not load credentials, so a placeholder key will be used: \
             {error}"
        )),
    }
    arguments
}
