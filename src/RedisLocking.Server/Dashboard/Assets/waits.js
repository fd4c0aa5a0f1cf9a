// The page of the callers that wait for a lock while they hold others.
import { readWaits } from "./api.js";
import { toLocalTime } from "./clock.js";
import { accessClause, coverageNote } from "./coverage.js";
import { make, say } from "./dom.js";
import { duration, many } from "./format.js";
import { ownerNodes, placeNodes } from "./holder.js";
import { nameNodes } from "./names.js";
import { lockAddress } from "./route.js";
import { makeSummary } from "./summary.js";
import { arrange, makeRow, makeTable } from "./table.js";

const title = "Lock waits";
const columns = [["Waiter", "who-cell"], ["Holds", "name labelled"], ["Waits for", "name labelled"], ["Held by", "who-cell"], ["Waited", "number"]];
const mostLines = 5; // A caller may hold a thousand locks.
const scopeNote = "Callers of the .NET library that hold locks and have waited for another one for more than a moment. "
  + "This page doesn't cover clients of the service, or their deadlocks, because the service can't determine which leases belong to one client.";

export function openWaits(route, { prefixes }) {
  const table = makeTable("Waits, longest first", columns);
  const summary = makeSummary(scopeNote);
  const limit = make("p", { className: "summary quiet", hidden: true, textContent: "Only the 1,000 longest waits in the store are considered." });
  const note = make("p", {
    className: "empty",
    hidden: true,
    textContent: `No caller of the .NET library waits for a lock${accessClause(prefixes)} while it holds another.`,
  });
  let rows = [];

  // An unchanged wait keeps its row, and with it the focus and the selection. Waits have no id, and two of them may look the same.
  async function read(signal) {
    const response = await readWaits(signal);
    const { waits, isComplete = true } = response;
    const previous = Map.groupBy(rows, row => row.face);
    rows = waits.map(wait => {
      const face = JSON.stringify({ ...wait, waited: null, holders: wait.holders.map(holder => [holder.leaseId, holder.mode]) });
      const row = previous.get(face)?.shift() ?? { face, element: makeRow(table, cellsOf(wait)) };
      say(row.element.lastElementChild, duration(wait.waited));
      return row;
    });
    arrange(table, rows.map(row => row.element));
    table.element.hidden = waits.length === 0;
    limit.hidden = isComplete;
    note.hidden = waits.length > 0;
    const readAt = toLocalTime(response.readAt);
    summary.show(scopeNote, readAt);
    return readAt;
  }

  table.element.hidden = true;
  const element = make("section", { "aria-labelledby": "heading" },
    make("div", { className: "title" }, make("h1", { id: "heading", tabIndex: -1, textContent: title })),
    summary.element, coverageNote(prefixes), limit, table.element, note);
  return { element, title, prefix: "", read, due() {}, heard() {} };
}

const cellsOf = wait => [
  [callerLine({ ...wait, mode: null })],
  lines(wait.holds, lockLine, "locks that this API key cannot access"),
  [lockLine(wait.name)],
  lines(wait.holders, callerLine, "no holder"),
  [],
];

function lines(items, lineOf, textIfEmpty) {
  if (items.length === 0) return [quietLine(textIfEmpty)];
  const first = items.slice(0, mostLines).map(lineOf);
  return items.length > mostLines ? [...first, quietLine(`and ${many(items.length - mostLines, "other")}`)] : first;
}

const callerLine = caller => make("span", { className: "line who" }, ...ownerNodes(caller), ...placeNodes(caller));
const lockLine = name => make("span", { className: "line" }, make("a", { href: lockAddress(name) }, make("bdi", {}, ...nameNodes(name))));
const quietLine = text => make("span", { className: "line quiet", textContent: text });
