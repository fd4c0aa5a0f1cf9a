// Describes which names the API key can access, so that a partial list isn't mistaken for a complete one.
import { make } from "./dom.js";
import { nameNodes } from "./names.js";

/** Returns the nodes of a list such as "billing:…, shop:…". */
export function prefixNodes(prefixes) {
  return prefixes.flatMap((prefix, index) => [index === 0 ? "" : ", ", make("bdi", { className: "mono" }, ...nameNodes(prefix)), "…"]);
}

/** Returns the note for a list, or null if the key can access all names. */
export function coverageNote(prefixes) {
  if (prefixes.length === 0) return null;
  return make("p", { className: "summary quiet" }, "This page covers only the names that your API key can access: ", ...prefixNodes(prefixes));
}

/** Returns the words that limit a statement about all locks to those that the key can access. */
export const accessClause = prefixes => (prefixes.length === 0 ? "" : " that your API key can access");
