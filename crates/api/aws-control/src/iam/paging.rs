use serde::Deserialize;
use serde_json::{Value, json};

use super::error::IamError;

const COUNT_DEFAULT: usize = 100;

/// The pagination parameters of a list request.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(rename_all = "PascalCase")]
pub(crate) struct Paging {
    /// The key of the last item on the previous page.
    pub(crate) marker: Option<String>,
    max_items: Option<usize>,
}

impl Paging {
    /// Builds a response that contains the requested page of `items`, in a field called `name`. The
    /// items must be sorted by key.
    pub(crate) fn page(
        &self,
        name: &str,
        items: impl IntoIterator<Item = Result<(String, Value), IamError>>,
    ) -> Result<Value, IamError> {
        self.page_until(name, items, || false)
    }

    /// Like [`Paging::page`], but calls `is_full` after each item and ends the page early if it
    /// returns `true`. The IAM documentation allows a page to have fewer items than requested.
    pub(crate) fn page_until(
        &self,
        name: &str,
        items: impl IntoIterator<Item = Result<(String, Value), IamError>>,
        is_full: impl Fn() -> bool,
    ) -> Result<Value, IamError> {
        let count_max = self.max_items.unwrap_or(COUNT_DEFAULT);
        let mut page = Vec::new();
        let mut last = None;
        let mut is_truncated = false;
        let mut items = items.into_iter();
        while let Some(item) = items.next() {
            let (key, value) = item?;
            if self.marker.as_ref().is_some_and(|marker| key <= *marker) {
                continue;
            }
            if page.len() == count_max {
                is_truncated = true;
                break;
            }
            page.push(value);
            last = Some(key);
            if is_full() {
                // Use the iterator's size hint to check whether any items remain. Calling `next`
                // would compute an item that we do not need.
                is_truncated = items.size_hint().1 != Some(0);
                break;
            }
        }
        let marker = last.filter(|_| is_truncated);
        let mut result = json!({"IsTruncated": is_truncated, "Marker": marker});
        result[name] = page.into();
        Ok(result)
    }

    /// Returns the requested page of a short list. Each item's index in the list serves as its
    /// pagination key.
    pub(crate) fn page_by_index(
        &self,
        name: &str,
        items: impl IntoIterator<Item = Value>,
    ) -> Result<Value, IamError> {
        let items = items.into_iter().enumerate();
        self.page(
            name,
            items.map(|(index, item)| Ok((format!("{index:06}"), item))),
        )
    }
}
