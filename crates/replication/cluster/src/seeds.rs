use std::fmt;

/// The configured addresses of a cluster's initial members. The list is sorted and deduplicated so
/// that the lists of different nodes can be compared.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Seeds(Vec<String>);

impl Seeds {
    pub fn new<A: AsRef<str>>(addresses: impl IntoIterator<Item = A>) -> Seeds {
        let addresses = addresses.into_iter();
        let mut addresses: Vec<_> = addresses
            .map(|address| address.as_ref().trim().to_owned())
            .filter(|address| !address.is_empty())
            .collect();
        addresses.sort();
        addresses.dedup();
        Seeds(addresses)
    }

    pub fn without(&self, address: &str) -> Vec<String> {
        let others = self.0.iter().filter(|seed| *seed != address);
        others.cloned().collect()
    }

    pub fn addresses(&self) -> &[String] {
        &self.0
    }
}

impl fmt::Display for Seeds {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.0.is_empty() {
            return f.write_str("none");
        }
        f.write_str(&self.0.join(","))
    }
}
