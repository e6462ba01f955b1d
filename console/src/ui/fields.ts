// Finds the fields of a form in the document, so that an error can point at one of them.
import type { NamedField } from "../lib/fieldError";

/** Returns the attributes by which an element that contains a control makes itself known as a field. */
export function fieldAttributes(label: string, apiNames: string[] = []) {
  return { "data-label": label, "data-api-names": JSON.stringify(apiNames) };
}

const controlOf = (field: Element) => field.querySelector<HTMLInputElement>("input, select, textarea");
const elementsOf = (form: Element) => [...form.querySelectorAll<HTMLElement>("[data-label]")];

export function fieldsOf(form: Element): NamedField[] {
  return elementsOf(form).map((field) => ({
    label: field.dataset.label ?? "",
    value: controlOf(field)?.value ?? "",
    apiNames: JSON.parse(field.dataset.apiNames ?? "[]"),
  }));
}

function reveal(control: Element): void {
  control.closest("details")?.setAttribute("open", "");
}

// A browser silently refuses to submit a form whose invalid control is in a collapsed section.
addEventListener("invalid", ({ target }) => target instanceof Element && reveal(target), true);

/** Shows and focuses a field, and marks it as invalid until the user changes the form. */
export function markField(form: Element, label: string, errorId: string): void {
  const field = elementsOf(form).find((it) => it.dataset.label === label);
  const control = field && controlOf(field);
  if (!control) return;
  reveal(control);
  control.focus();
  control.setAttribute("aria-invalid", "true");
  control.setAttribute("aria-errormessage", errorId);
  form.addEventListener("input", () => control.removeAttribute("aria-invalid"), { once: true });
}
