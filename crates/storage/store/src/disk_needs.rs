/// What a store may still ask of the disk that it lies on, whatever is committed to it: room that must
/// not go to anything else.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct DiskNeeds {
    /// What a flush writes at most.
    pub flush_bytes: u64,
    /// What rewriting files takes for a moment, before the old ones are gone. Without this room
    /// deleted rows never give their space back.
    pub rewrite_bytes: u64,
}
