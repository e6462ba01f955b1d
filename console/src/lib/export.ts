import { unicodeEscape } from "./text";

/**
 * Returns JSON that parses back to the same values, but that is inert in a terminal, a browser or a
 * spreadsheet: control characters, markup and anything that could start a formula are escaped.
 */
export function exportJson(value: unknown): string {
  const active = /(?!\n)[\p{Cc}\p{Cf}\p{Zl}\p{Zp}<>&]|(?<=[",;])[=+@-]/gu;
  return `${JSON.stringify(value, null, 2).replace(active, unicodeEscape)}\n`;
}

export function download(name: string, text: string): void {
  const link = document.createElement("a");
  link.href = URL.createObjectURL(new Blob([text], { type: "application/json" }));
  link.download = name;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}
