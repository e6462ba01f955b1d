//! Decides whether values that require authentication suit the cluster that is already running.

use serde_json::Value;
use squorum_admin_api::session::AuthenticationMode;

/// Returns the name of the Secret from which the pods of a StatefulSet get their root key.
pub(super) fn root_secret(stateful_set: &Value) -> Option<&str> {
    let volumes = stateful_set["spec"]["template"]["spec"]["volumes"].as_array()?;
    let files = volumes.iter().find(|it| it["name"] == "files")?;
    let sources = files["projected"]["sources"].as_array()?;
    let mut secrets = sources.iter().map(|it| &it["secret"]);
    secrets.find(|it| it["items"][0]["path"] == "credentials")?["name"].as_str()
}

/// Returns the reason to refuse an upgrade, if there is one.
///
/// `modes` are the answers of the members, `current` is the root key's Secret in the running pods,
/// and `generated` is the chart's own Secret, unless the values name another. If no member answers,
/// the upgrade may be a repair, and the nodes themselves refuse to serve without authentication.
pub(super) fn check(
    pod: &str,
    modes: &[AuthenticationMode],
    current: Option<&str>,
    generated: Option<&str>,
) -> Result<(), String> {
    // Authentication can lag on a member, so one that has enabled it outweighs the others.
    let is_secured = modes.contains(&AuthenticationMode::Enabled);
    let is_open = !is_secured && !modes.is_empty();
    let store = "store the root key in a Secret under the key `credentials`, and set \
                 authentication.secretName to that Secret";
    let secure = format!(
        "to keep it open, set authentication.allowUnauthenticated=true; to secure it, run `kubectl \
         exec {pod} -- squorum secure`, {store}"
    );
    let reason = match current {
        _ if is_open => format!(
            "the cluster does not require authentication, and a Secret cannot enable it; {secure}"
        ),
        _ if generated.is_none() || generated == current => return Ok(()),
        Some(name) => format!(
            "the pods have their root key from the Secret {name}, and the cluster would not accept \
             a new one; set authentication.secretName={name}"
        ),
        None if is_secured => format!("the cluster would not accept a new root key; {store}"),
        None => format!("the cluster was installed without a root key; {secure}"),
    };
    Err(reason)
}

#[cfg(test)]
mod tests {
    use AuthenticationMode::{Disabled, Enabled, Prepared};

    use super::*;

    #[test]
    fn an_open_cluster_is_refused_whatever_secrets_it_has() {
        for mode in [Disabled, Prepared] {
            for current in [None, Some("root"), Some("own")] {
                for generated in [None, Some("root")] {
                    let checked = check("mq-0", &[mode], current, generated);
                    assert!(checked.is_err_and(|it| it.contains("exec mq-0 -- squorum secure")));
                }
            }
        }
    }

    #[test]
    fn a_generated_key_never_replaces_another_or_none() {
        for modes in [&[][..], &[Enabled], &[Disabled, Enabled]] {
            for current in [None, Some("root"), Some("own")] {
                assert_eq!(check("mq-0", modes, current, None), Ok(()));
                match check("mq-0", modes, current, Some("root")) {
                    Ok(()) => assert_eq!(current, Some("root")),
                    Err(reason) => {
                        assert_ne!(current, Some("root"));
                        assert!(reason.contains("authentication.secretName"));
                    }
                }
            }
        }
    }
}
