// The text in place of an empty list.
import { accessClause } from "./coverage.js";
import { make } from "./dom.js";
import { nameNodes } from "./names.js";
import { session } from "./session.js";

export function emptyState({ search, prefix }, isRead, prefixes) {
  if (!isRead) return [make("p", { textContent: "None found so far. The locks are still being read." })];
  if (search !== "") {
    return [
      make("p", {}, `No held lock${accessClause(prefixes)} has `, quoted(search), " in its name or holder", ...beginning(prefix), "."),
      search.includes("*") && make("p", { textContent: "Wildcards are not supported. Type a part of the name." }),
    ].filter(Boolean);
  }
  if (prefix !== "") return [make("p", {}, `There is no held lock${accessClause(prefixes)}`, ...beginning(prefix), ".")];
  return [
    make("p", {}, make("strong", { textContent: `No locks${accessClause(prefixes)} are held.` })),
    make("p", { textContent: "Acquire a lock for two minutes to see it here:" }),
    make("pre", { className: "command", tabIndex: 0, textContent: command(`${prefixes[0] ?? ""}hello`) }),
  ];
}

const quoted = text => make("bdi", { className: "mono" }, ...nameNodes(text));
const beginning = prefix => (prefix === "" ? [] : [" whose name starts with ", quoted(prefix)]);

// The command contains the address of this page. It never contains the API key, which the user has to insert.
function command(name) {
  const url = new URL(`v1/locks/${encodeURIComponent(name)}`, document.baseURI);
  const key = session.key === null ? "" : ` \\\n  -H "Authorization: Bearer $KEY"`;
  return `curl -X POST ${url}${key} \\\n  -H "Content-Type: application/json" -d '{"ttl": "2m", "owner": "me"}'`;
}
