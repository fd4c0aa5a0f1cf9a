// The modal dialog that asks for confirmation of an action.
import { make } from "./dom.js";
import { nameNodes } from "./names.js";

/**
 * Opens a dialog in the page's section, with the heading "<verb> <name>?" and the focus on Cancel. The text describes the action, and the
 * controls follow it. Returns the dialog and its Cancel button.
 */
export function openConfirmation(section, { verb, name, text, controls = [], confirm }) {
  const cancel = make("button", { type: "button", autofocus: true, textContent: "Cancel" });
  const element = make("dialog", { "aria-labelledby": "dialog-heading", "aria-describedby": "dialog-text" },
    make("h2", { id: "dialog-heading" }, `${verb} `, make("bdi", { className: "mono" }, ...nameNodes(name)), "?"),
    make("div", { id: "dialog-text" }, ...text),
    ...controls,
    make("div", { className: "buttons" }, cancel, confirm));
  cancel.addEventListener("click", () => element.close());
  element.addEventListener("close", () => element.remove());
  section.append(element); // It disappears together with the page.
  element.showModal();
  return { element, cancel };
}
