use crate::values::Arn;

const ACCOUNT_DIGITS: usize = 12;

/// An account, user, role or session listed under `AWS` in a `Principal` or `NotPrincipal` element.
#[derive(Clone, Debug)]
pub(super) struct PrincipalName {
    pub(super) text: String,
    kind: Kind,
}

#[derive(Clone, Debug)]
enum Kind {
    Account(String),
    /// An ARN with the partition removed, because the partition is ignored when principals are
    /// compared.
    Arn(String),
    /// The unique ID of a user (`AIDA…`) or a role (`AROA…`).
    Id,
}

impl PrincipalName {
    /// Parses a principal. Returns `None` for values that are not valid principals, such as groups
    /// and ARNs with wildcards.
    pub(super) fn parse(text: &str) -> Option<PrincipalName> {
        let kind = match Arn::parse(text) {
            Some(arn) => parse_arn(&arn)?,
            None if is_account(text) => Kind::Account(text.to_owned()),
            None => {
                let is_id =
                    text.starts_with('A') && text.bytes().all(|byte| byte.is_ascii_alphanumeric());
                is_id.then_some(Kind::Id)?
            }
        };
        Some(PrincipalName {
            text: text.to_owned(),
            kind,
        })
    }

    pub(super) fn is(&self, arn: &str, id: &str) -> bool {
        match &self.kind {
            Kind::Account(_) => false,
            Kind::Arn(own) => without_partition(arn) == Some(own),
            Kind::Id => self.text == id,
        }
    }

    pub(super) fn is_account(&self, account: &str) -> bool {
        matches!(&self.kind, Kind::Account(own) if own == account)
    }
}

fn parse_arn(arn: &Arn<'_>) -> Option<Kind> {
    let [_, _, service, region, account, name] = *arn.parts();
    let is_whole = region.is_empty() && is_account(account) && !name.contains(['*', '?']);
    is_whole.then_some(())?;
    let kinds: &[&str] = match service {
        "iam" if name == "root" => return Some(Kind::Account(account.to_owned())),
        "iam" => &["user/", "role/"],
        "sts" => &["assumed-role/", "federated-user/"],
        _ => return None,
    };
    let is_known = kinds
        .iter()
        .any(|kind| name.len() > kind.len() && name.starts_with(kind));
    is_known.then(|| Kind::Arn(format!("{service}::{account}:{name}")))
}

fn without_partition(arn: &str) -> Option<&str> {
    arn.splitn(3, ':').nth(2)
}

fn is_account(text: &str) -> bool {
    text.len() == ACCOUNT_DIGITS && text.bytes().all(|byte| byte.is_ascii_digit())
}
