// The page of all held locks. The service searches and sorts, because the page has only a part of the locks.
import { announceSoon } from "./announce.js";
import { readOverview } from "./api.js";
import { gatherChanges } from "./changes.js";
import { toLocalTime } from "./clock.js";
import { coverageNote } from "./coverage.js";
import { make } from "./dom.js";
import { emptyState } from "./empty.js";
import { many, number } from "./format.js";
import { groupsTable } from "./groups.js";
import { ageNote } from "./holder.js";
import { lockColumns, makeLockRow } from "./lock-row.js";
import { listAddress } from "./route.js";
import { searchForm } from "./search.js";
import { makeSummary } from "./summary.js";
import { arrange, makeTable } from "./table.js";
import { trouble } from "./trouble.js";

const pageSize = 100;
const mostRows = 1_000; // The most that the service returns, and that a page shows without becoming slow.
const pause = 1_000; // A busy service sends events all the time.

/** The frame passes follow(prefix) and refresh(). */
export function openLocks(route, { prefixes, follow, refresh }) {
  const rows = new Map();
  const table = makeTable("Held locks", lockColumns, sort => change({ sort }));
  const groups = groupsTable(prefix => listAddress({ ...view, prefix, isGrouped: false }));
  const summary = makeSummary();
  const footnote = make("p", { className: "footnote quiet", textContent: ageNote });
  const empty = make("div", { className: "empty" });
  const more = make("button", { type: "button", hidden: true, textContent: "Show more" });
  const search = searchForm(route, change);
  const changed = gatherChanges(refresh, pause);

  let view = route;
  let shownAddress = null;
  let wanted = pageSize;
  let told = null;

  more.addEventListener("click", () => {
    wanted = Math.min(wanted + pageSize, mostRows);
    refresh();
  });

  async function read(signal) {
    const asked = view;
    try {
      const overview = await readOverview(asked, wanted, signal);
      const readAt = toLocalTime(overview.readAt);
      if (asked === view) show(overview, readAt);
      return readAt;
    } catch (problem) {
      hideResultsOfOtherView();
      throw problem;
    }
  }

  // The previous results remain while the next ones load, which avoids flicker. After a failure, they would look like the results of the new search.
  function hideResultsOfOtherView() {
    if (shownAddress === null || shownAddress === listAddress(view)) return;
    shownAddress = null;
    table.element.hidden = groups.element.hidden = more.hidden = true;
    empty.replaceChildren();
    summary.show("No data has been loaded for this search.", null);
    trouble.setReadTime(null);
  }

  function show(overview, readAt) {
    const { locks } = overview;
    shownAddress = listAddress(view);
    const names = new Set(locks.map(lock => lock.name));
    for (const name of rows.keys()) {
      if (!names.has(name)) rows.delete(name);
    }
    for (const lock of locks) {
      if (rows.has(lock.name)) rows.get(lock.name).update(lock);
      else rows.set(lock.name, makeLockRow(table, lock));
    }
    const wasMore = document.activeElement === more;
    arrange(table, locks.map(lock => rows.get(lock.name).element));
    groups.show(overview.groups);
    table.element.hidden = view.isGrouped || locks.length === 0;
    groups.element.hidden = !view.isGrouped || locks.length === 0;
    more.hidden = !isCut(overview) || wanted >= mostRows;
    if (wasMore && more.hidden) (view.isGrouped ? groups : table).element.querySelector("tbody tr:last-child a")?.focus();
    empty.replaceChildren(...(locks.length === 0 ? emptyState(view, readAt !== null, prefixes) : []));
    summary.show(summarize(overview), readAt);
    const sentence = `${many(overview.count, "lock")} held, ${many(overview.waiters, "waiter")}.`;
    if (told !== null && told !== sentence) announceSoon(() => told);
    told = sentence;
  }

  function isCut(overview) {
    return view.isGrouped ? overview.groups.length < overview.groupCount : overview.locks.length < overview.count;
  }

  function describeCut(overview) {
    if (view.isGrouped) return `The first ${number(overview.groups.length)} of ${many(overview.groupCount, "group")} are shown.`;
    return `The first ${number(overview.locks.length)} are shown.`;
  }

  function summarize(overview) {
    const { count, waiters, readAt, isComplete } = overview;
    const sentences = [`${many(count, "lock")}, ${many(waiters, "waiter")}.`];
    if (isCut(overview)) sentences.push(describeCut(overview));
    if (readAt === null) sentences.push("The list is incomplete, because the store is still being scanned.");
    else if (!isComplete) sentences.push("There are more locks than this service instance can list.");
    if (waiters > 0) sentences.push("Waiter counts are per service instance.");
    return sentences.join(" ");
  }

  function change(wish) {
    const next = { ...view, ...wish };
    history.replaceState(null, "", listAddress(next));
    take(next);
  }

  function take(next) {
    if (next.search !== view.search || next.prefix !== view.prefix) {
      wanted = pageSize;
      told = null;
    }
    const isElsewhere = next.prefix !== view.prefix;
    view = next;
    search.show(next);
    table.markSort(next.sort);
    if (trouble.isOutage) hideResultsOfOtherView();
    if (isElsewhere) follow(next.prefix);
    refresh();
  }

  const element = make("section", { "aria-labelledby": "heading" },
    make("div", { className: "title" }, make("h1", { id: "heading", tabIndex: -1, textContent: "Held locks" }), search.element),
    summary.element, coverageNote(prefixes), table.element, footnote, groups.element, empty, more);
  table.element.hidden = groups.element.hidden = true;
  table.markSort(view.sort);
  return { element, title: "Held locks", prefix: view.prefix, read, take, due: changed, heard: event => event.type !== "refused" && changed(event.name) };
}
