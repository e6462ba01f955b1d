// The node's time. Signatures and ages would be wrong if they used a browser's incorrect clock.
let offsetMs = 0;

export function now(): number {
  return Date.now() + offsetMs;
}

/** The `Date` header has a resolution of one second, so small differences are ignored. */
export function observeDate(header: string | null): void {
  const observed = Date.parse(header ?? "") + 500 - Date.now();
  if (Math.abs(observed - offsetMs) > 2000) offsetMs = observed;
}
