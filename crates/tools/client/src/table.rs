//! Plain-text tables. Rows are never wrapped, so the output is the same at any terminal width and
//! is easy to process in scripts.

use comfy_table::{ContentArrangement, Table, presets};

/// Creates a table without borders.
pub fn plain(header: &[&str]) -> Table {
    let mut table = Table::new();
    table.load_style(presets::NOTHING);
    table.set_content_arrangement(ContentArrangement::Disabled);
    table.set_header(header.to_vec());
    table
}

/// Renders a table, removing trailing whitespace from each line.
pub fn text(table: &Table) -> String {
    let lines = table.lines();
    lines.fold(String::new(), |text, line| text + line.trim_end() + "\n")
}
