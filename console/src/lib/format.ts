const WHOLE = new Intl.NumberFormat("en-US", { maximumFractionDigits: 0 });
const COMPACT = new Intl.NumberFormat("en-US", { notation: "compact", maximumSignificantDigits: 3 });
const SMALL = new Intl.NumberFormat("en-US", { maximumFractionDigits: 2 });
const ZONE = new Intl.DateTimeFormat("en-US", { timeZoneName: "short" });
export const NONE = "–";

export const count = (value: number) => WHOLE.format(value);
export const compact = (value: number) => COMPACT.format(value);
export const rate = (value: number) =>
  value < 10 ? SMALL.format(Number(value.toPrecision(2))) : count(value);

/** Every rate is shown per second, although the node counts the messages of the last minute. */
export const perSecond = (lastMinute: number | undefined) =>
  lastMinute === undefined ? NONE : rate(lastMinute / 60);

export function percent(part: number, whole: number): string {
  const share = whole ? (100 * part) / whole : 0;
  if (share > 0 && share < 1) return "<1%";
  return share > 99 && share < 100 ? ">99%" : `${Math.round(share)}%`;
}

export function plural(value: number, noun: string, nouns = `${noun}s`): string {
  return `${count(value)} ${value === 1 ? noun : nouns}`;
}

/** Formats a duration with its two largest units, such as "3m 20s". */
export function duration(seconds: number | null | undefined): string {
  if (seconds == null) return NONE;
  const total = Math.max(0, Math.floor(seconds));
  const pair = (large: number, unit: string, small: number, smallUnit: string) => {
    const rest = Math.floor((total % large) / small);
    return `${Math.floor(total / large)}${unit}${rest ? ` ${rest}${smallUnit}` : ""}`;
  };
  if (total >= 86_400) return pair(86_400, "d", 3600, "h");
  if (total >= 3600) return pair(3600, "h", 60, "m");
  return total >= 60 ? pair(60, "m", 1, "s") : `${total}s`;
}

export function bytes(value: number): string {
  const power = Math.min(4, Math.floor(Math.log2(Math.max(1, value)) / 10));
  const scaled = value / 1024 ** power;
  return `${scaled.toFixed(power && scaled < 100 ? 1 : 0)} ${["B", "KiB", "MiB", "GiB", "TiB"][power]}`;
}

const two = (value: number) => String(value).padStart(2, "0");

/** Returns the name of the browser's time zone at that time, such as "UTC", "PST" or "GMT+1". */
export function zone(ms: number): string {
  return ZONE.formatToParts(ms).find(({ type }) => type === "timeZoneName")?.value ?? "";
}

/** Formats the local time of day without its zone, for an axis that names the zone once. */
export function timeOfDay(ms: number): string {
  const date = new Date(ms);
  return [date.getHours(), date.getMinutes(), date.getSeconds()].map(two).join(":");
}

export const clock = (ms: number) => `${timeOfDay(ms)} ${zone(ms)}`;

export function dateTime(ms: number): string {
  const date = new Date(ms);
  return `${date.getFullYear()}-${two(date.getMonth() + 1)}-${two(date.getDate())} ${clock(ms)}`;
}

/** Omits the date of a time that is within twelve hours of the present. */
export function nearTime(ms: number, nowMs: number): string {
  return Math.abs(nowMs - ms) < 12 * 3_600_000 ? clock(ms) : dateTime(ms);
}

export function capitalize(text: string): string {
  return text.charAt(0).toUpperCase() + text.slice(1);
}

/** Turns a fragment, such as an error from the admin API, into a sentence. */
export function sentence(text: string): string {
  const start = /^[a-z]+[ ,]/.test(text) ? capitalize(text) : text;
  return /[.!?]$/.test(text) ? start : `${start}.`;
}
