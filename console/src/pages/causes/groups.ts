import type { CauseGroup } from "../../api/types";

/** Adds the groups of another page to those found so far. The most common cause comes first. */
export function addGroups(known: CauseGroup[], page: CauseGroup[]): CauseGroup[] {
  const groups = new Map(known.map((group) => [group.id, group]));
  for (const group of page) {
    const other = groups.get(group.id) ?? { ...group, count: 0 };
    const newer = (group.last_at_ms ?? 0) > (other.last_at_ms ?? 0) ? group : other;
    const older = (group.first_at_ms ?? Infinity) < (other.first_at_ms ?? Infinity) ? group : other;
    groups.set(group.id, { ...newer, count: group.count + other.count, first_at_ms: older.first_at_ms });
  }
  return [...groups.values()].sort((a, b) => b.count - a.count);
}
