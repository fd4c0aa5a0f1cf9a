// The search field and the filters of the list.
import { make } from "./dom.js";
import { nameNodes } from "./names.js";

const pause = 250; // So that not every letter sends a request.

/** Calls changed({ search } | { prefix } | { isGrouped }) after an input. */
export function searchForm(route, changed) {
  const input = make("input", { type: "search", id: "search", autocomplete: "off", spellcheck: false, placeholder: "part of a name or holder" });
  input.setAttribute("autocapitalize", "off");
  const box = make("input", { type: "checkbox", id: "grouped" });
  const group = make("button", { type: "button", className: "small group", hidden: true });
  const element = make("form", { className: "search", role: "search" },
    group, make("label", { htmlFor: "search", textContent: "Search" }), input,
    make("label", { className: "check" }, box, " Group by prefix"));

  let timer = 0;
  let asked = "";
  function submit() {
    clearTimeout(timer);
    const text = input.value.trim(); // A pasted name often ends with a space.
    if (text === asked) return;
    asked = text;
    changed({ search: asked });
  }

  input.addEventListener("input", () => {
    clearTimeout(timer);
    timer = setTimeout(submit, pause);
  });
  element.addEventListener("submit", event => {
    event.preventDefault();
    submit();
  });
  box.addEventListener("change", () => changed({ isGrouped: box.checked }));
  group.addEventListener("click", () => {
    input.focus();
    changed({ prefix: "" });
  });

  function show({ search, prefix, isGrouped }) {
    if (search !== asked) input.value = asked = search; // Otherwise the user may be typing.
    box.checked = isGrouped;
    group.hidden = prefix === "";
    group.replaceChildren("Only ", make("bdi", { className: "mono" }, ...nameNodes(prefix)), make("span", { "aria-hidden": "true", textContent: " ×" }));
    group.setAttribute("aria-label", `Show all locks, not only those that start with ${prefix}`);
  }

  show(route);
  return { element, show };
}
