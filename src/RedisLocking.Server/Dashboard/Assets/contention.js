// The page of the locks for which callers were rejected or had to wait.
import { readContention } from "./api.js";
import { gatherChanges } from "./changes.js";
import { toLocalTime } from "./clock.js";
import { accessClause, coverageNote } from "./coverage.js";
import { make, say } from "./dom.js";
import { many, none, number, percentile, time } from "./format.js";
import { nameNodes } from "./names.js";
import { lockAddress } from "./route.js";
import { makeSummary } from "./summary.js";
import { arrange, makeRow, makeTable } from "./table.js";

const columns = [
  ["Lock", "name", "name"], ["Waiting", "number waiting", "waiters"], ["Wait p50", "number", "p50"], ["Wait p99", "number", "p99"],
  ["Acquired", "number", "grants"], ["Rejected", "number", "refusals"], ["Canceled", "number", "cancellations"],
];
const names = new Intl.Collator("en", { numeric: true }); // order:9 comes before order:10.
const pause = 2_000; // A busy service sends events all the time.

export function openContention(route, { prefixes, refresh }) {
  const table = makeTable("Most contended locks", columns, sortBy);
  const summary = makeSummary();
  const note = make("p", {
    className: "empty",
    hidden: true,
    textContent: `In this period, no request to the service has waited for or failed to acquire a lock${accessClause(prefixes)}.`,
  });
  const scope = make("p", {
    className: "summary quiet",
    textContent: "The Waiting column comes from the last scan of the store, and includes applications that use the .NET library. "
      + "The other columns cover only requests to the service. A wait is canceled if its client disconnects. Times are rounded down.",
  });
  const rows = new Map();
  const changed = gatherChanges(refresh, pause);
  let locks = [];
  let sort = null; // Null is the order of the service.

  async function read(signal) {
    const answer = await readContention(signal);
    locks = answer.locks;
    show();
    table.element.hidden = locks.length === 0;
    note.hidden = locks.length > 0;
    const readAt = toLocalTime(answer.waitersReadAt);
    summary.show(summarize(answer), readAt);
    return readAt;
  }

  function sortBy(next) {
    sort = next;
    table.markSort(next);
    show();
  }

  function show() {
    const present = new Set(locks.map(lock => lock.name));
    for (const name of rows.keys()) {
      if (!present.has(name)) rows.delete(name);
    }
    arrange(table, inOrder().map(rowOf));
  }

  function inOrder() {
    if (sort === null) return locks;
    const by = sort.replace(/^-/, "");
    const compare = by === "name" ? (one, other) => names.compare(one.name, other.name) : (one, other) => other[by] - one[by];
    return locks.toSorted(sort.startsWith("-") ? (one, other) => compare(other, one) : compare);
  }

  function rowOf(lock) {
    const row = rows.get(lock.name) ?? makeRow(table, [[link(lock.name)], [], [], [], [], [], []]);
    rows.set(lock.name, row);
    const counts = [lock.grants, lock.refusals, lock.cancellations];
    const hasCompletedWait = counts.some(count => count > 0);
    const percentiles = [lock.p50, lock.p99].map(seconds => (hasCompletedWait ? percentile(seconds) : none));
    const values = [number(lock.waiters), ...percentiles, ...counts.map(number)];
    values.forEach((value, index) => say(row.children[index + 1], value));
    row.children[1].classList.toggle("some", lock.waiters > 0);
    return row;
  }

  table.element.hidden = true;
  const element = make("section", { "aria-labelledby": "heading" },
    make("div", { className: "title" }, make("h1", { id: "heading", tabIndex: -1, textContent: "Contention" })),
    summary.element, scope, coverageNote(prefixes), table.element, note);
  return { element, title: "Contention", prefix: "", read, due() {}, heard: event => changed(event.name) };
}

function summarize({ locks, since, count = locks.length, isComplete = true, waitersReadAt }) {
  const sentences = [`${many(count, "lock")}, as observed by this service instance since ${time(new Date(since))}.`];
  if (count > locks.length) sentences.push(`Only the ${number(locks.length)} most contended are shown.`);
  if (!isComplete) sentences.push("More locks were contended than this service instance can track, so some might be missing.");
  if (waitersReadAt === null) sentences.push("Waiters are missing, because the store is still being scanned.");
  return sentences.join(" ");
}

const link = name => make("a", { href: lockAddress(name) }, make("bdi", {}, ...nameNodes(name)));
