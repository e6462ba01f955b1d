pub(crate) const ARN_PARTS: usize = 6;

/// The components of an ARN of the form `arn:partition:service:region:account:resource`. Only the
/// last component can contain colons.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Arn<'a>([&'a str; ARN_PARTS]);

impl<'a> Arn<'a> {
    pub(crate) fn parse(text: &'a str) -> Option<Arn<'a>> {
        let mut parts = [""; ARN_PARTS];
        let mut found = text.splitn(ARN_PARTS, ':');
        for part in &mut parts {
            *part = found.next()?;
        }
        (parts[0] == "arn").then_some(Arn(parts))
    }

    pub(crate) fn parts(&self) -> &[&'a str; ARN_PARTS] {
        &self.0
    }
}
