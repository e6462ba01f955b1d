/// A source of randomness that tests and simulations can replace.
///
/// State machines never use it directly. Any random IDs that they need are included in the
/// commands.
pub trait Entropy: Send + Sync + 'static {
    fn fill(&self, bytes: &mut [u8]);

    fn next_u64(&self) -> u64 {
        let mut bytes = [0; 8];
        self.fill(&mut bytes);
        u64::from_le_bytes(bytes)
    }
}
