use squorum_types::AccountId;

/// The regular expressions that the service models use to constrain strings.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Pattern {
    Any,
    Arn,
    ClientToken,
    Description,
    Digits,
    Document,
    ExternalId,
    Latin,
    Name,
    Path,
    PathPrefix,
    PolicyPath,
    RoleArn,
    ScheduleName,
    SerialNumber,
    SessionName,
    TagText,
    VersionId,
    Word,
}

impl Pattern {
    pub fn matches(self, text: &str) -> bool {
        let only = |is_allowed: fn(char) -> bool| text.chars().all(is_allowed);
        match self {
            Pattern::Any => true,
            Pattern::Arn => only(|c| !c.is_control() || matches!(c, '\t' | '\n' | '\r' | '\u{85}')),
            Pattern::ClientToken => only(|c| is_word(c) || c == '-'),
            Pattern::Description => {
                only(|c| matches!(c, '\t' | '\n' | '\r' | ' '..='~' | '\u{a1}'..='\u{ff}'))
            }
            Pattern::Digits => only(|c| c.is_ascii_digit()),
            Pattern::Document => only(|c| matches!(c, '\t' | '\n' | '\r' | ' '..='\u{ff}')),
            Pattern::ExternalId => only(|c| is_word(c) || "+=,.@:/-".contains(c)),
            Pattern::Latin => only(|c| matches!(c, ' '..='\u{ff}')),
            Pattern::Name | Pattern::SessionName => only(|c| is_word(c) || "+=,.@-".contains(c)),
            Pattern::Path => {
                let ends = text == "/" || text.len() > 2 && text.ends_with('/');
                ends && text.starts_with('/') && only(|c| c.is_ascii_graphic())
            }
            Pattern::PathPrefix => text.starts_with('/') && only(|c| matches!(c, '!'..='\u{7f}')),
            Pattern::PolicyPath => {
                let is_part = |c: char| c.is_ascii_alphanumeric() || "/.,+@=_-".contains(c);
                let ends = text.starts_with('/') && text.ends_with('/');
                ends && text.chars().all(is_part) && !text.contains("//")
            }
            Pattern::RoleArn => is_role_arn(text),
            Pattern::ScheduleName => only(|c| is_word(c) || "-.".contains(c)),
            Pattern::SerialNumber => only(|c| is_word(c) || "+=/:,.@-".contains(c)),
            Pattern::TagText => {
                only(|c| c.is_alphanumeric() || c.is_whitespace() || "_.:/=+-@".contains(c))
            }
            Pattern::VersionId => {
                let number = text.strip_prefix('v').unwrap_or_default();
                let number = number.split('.').next().unwrap_or_default();
                let is_number = number.bytes().all(|byte| byte.is_ascii_digit());
                is_number && !number.is_empty() && !number.starts_with('0')
            }
            Pattern::Word => only(is_word),
        }
    }

    pub(super) const fn as_str(self) -> &'static str {
        match self {
            Pattern::Any => ".*",
            Pattern::Arn => {
                r"[\u0009\u000A\u000D\u0020-\u007E\u0085\u00A0-\uD7FF\uE000-\uFFFD\u10000-\u10FFFF]+"
            }
            Pattern::ClientToken => "[a-zA-Z0-9-_]+",
            Pattern::Description => r"[\u0009\u000A\u000D\u0020-\u007E\u00A1-\u00FF]*",
            Pattern::Digits => r"[\d]*",
            Pattern::Document => r"[\u0009\u000A\u000D\u0020-\u00FF]+",
            Pattern::ExternalId => r"[\w+=,.@:\/-]*",
            Pattern::Latin => r"[\u0020-\u00FF]+",
            Pattern::Name => r"[\w+=,.@-]+",
            Pattern::Path => r"(\u002F)|(\u002F[\u0021-\u007E]+\u002F)",
            Pattern::PathPrefix => r"\u002F[\u0021-\u007F]*",
            Pattern::PolicyPath => r"((/[A-Za-z0-9\.,\+@=_-]+)*)/",
            Pattern::RoleArn => r"arn:aws[a-z-]*:iam::\d{12}:role\/[\w+=,.@\/-]+",
            Pattern::ScheduleName => "[0-9a-zA-Z-_.]+",
            Pattern::SerialNumber => r"[\w+=/:,.@-]*",
            Pattern::SessionName => r"[\w+=,.@-]*",
            Pattern::TagText => r"[\p{L}\p{Z}\p{N}_.:/=+\-@]+",
            Pattern::VersionId => r"v[1-9][0-9]*(\.[A-Za-z0-9-]*)?",
            Pattern::Word => r"[\w]+",
        }
    }

    /// Returns a plain-language description of the pattern, if it has one. IAM error messages show
    /// this description instead of the regular expression.
    pub(super) const fn description(self) -> Option<&'static str> {
        match self {
            Pattern::Name => {
                Some("It must contain only alphanumeric characters and/or the following: +=,.@_-")
            }
            Pattern::Path | Pattern::PolicyPath => Some(
                "It must begin and end with / and contain only alphanumeric characters and/or / \
                 characters.",
            ),
            Pattern::Document => Some("It must contain only printable ASCII characters."),
            _ => None,
        }
    }
}

fn is_role_arn(text: &str) -> bool {
    let ["arn", partition, "iam", "", account, resource] = Vec::from_iter(text.splitn(6, ':'))[..]
    else {
        return false;
    };
    let path = resource.strip_prefix("role/").unwrap_or_default();
    partition.starts_with("aws")
        && partition
            .chars()
            .all(|c| c.is_ascii_lowercase() || c == '-')
        && AccountId::parse(account).is_some()
        && !path.is_empty()
        && path.chars().all(|c| is_word(c) || "+=,.@/-".contains(c))
}

fn is_word(character: char) -> bool {
    character.is_ascii_alphanumeric() || character == '_'
}
