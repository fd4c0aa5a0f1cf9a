// The page of one lock: its holders, its waiters and its events.
import { announceSoon } from "./announce.js";
import { readHistory, readLock } from "./api.js";
import { gatherChanges } from "./changes.js";
import { make, say } from "./dom.js";
import { forceButton } from "./force.js";
import { many, number } from "./format.js";
import { historyTable } from "./history.js";
import { holdersTable } from "./holders.js";
import { nameNodes, plainName } from "./names.js";
import { makeSummary } from "./summary.js";
import { waitersTable } from "./waiters.js";

const kinds = { mutex: "Mutex", readWrite: "Reader-writer lock", semaphore: "Semaphore", election: "Election" };
const longest = 150; // Two lines of a heading.

export function openLock({ name }, { isAdministrator, refresh }) {
  const state = make("p", { className: "state" });
  const summary = makeSummary();
  const holders = holdersTable(name);
  const waiting = waitersTable();
  const past = historyTable();
  const force = isAdministrator ? forceButton(name, refresh) : null;
  const changed = gatherChanges(refresh);
  let shown = null;

  async function read(signal) {
    const [lock, { events }] = await Promise.all([look(name, signal), readHistory(name, signal)]);
    const sentence = describe(lock);
    if (shown !== null && shown !== sentence) announceSoon(() => shown);
    shown = sentence;
    say(state, sentence);
    state.classList.toggle("held", lock.holderCount > 0);

    // Only the holders determine the type of a lock.
    const kind = lock.holderCount === 0 ? "" : `${kinds[lock.type] ?? lock.type}.`;
    const readAt = new Date();
    summary.show(kind, readAt);
    holders.show(lock);
    waiting.show(lock);
    past.show(events);
    force?.show(lock);
    return readAt;
  }

  const isLong = name.length > longest;
  const heading = make("h1", { id: "heading", tabIndex: -1, className: isLong ? "mono cut" : "mono" }, make("bdi", {}, ...nameNodes(name)));
  const whole = isLong ? make("button", { type: "button", className: "small", textContent: "Show the whole name" }) : null;
  whole?.addEventListener("click", () => {
    heading.classList.remove("cut");
    heading.focus();
    whole.remove();
  });
  const element = make("section", { "aria-labelledby": "heading" },
    make("p", { className: "back" }, make("a", { href: "#/", textContent: "All held locks" })),
    make("div", { className: "title" }, heading, whole, force?.button ?? null),
    state, summary.element, force?.result ?? null,
    make("h2", { textContent: "Holders" }), holders.element,
    make("h2", { textContent: "Waiters" }), waiting.element,
    make("h2", { textContent: "Recent history" }), past.element);
  return { element, title: plainName(name), prefix: name, read, due: changed, heard: event => event.name === name && changed(name) };
}

// A free lock without waiters is not an error here.
async function look(name, signal) {
  try {
    return await readLock(name, signal);
  } catch (problem) {
    if (problem.status !== 404) throw problem;
    return { name, holders: [], holderCount: 0, waiters: 0, queue: [], permits: null };
  }
}

function describe({ holderCount, waiters, permits }) {
  const waiting = waiters === 0 ? "no waiters in other processes" : many(waiters, "waiter");
  if (holderCount === 0) return waiters === 0 ? "Not held; no waiters." : `Free: a waiter is about to acquire it; ${waiting}.`;
  if (permits !== null) return `${number(holderCount)} of ${many(permits, "permit")} held; ${waiting}.`;
  return holderCount === 1 ? `Held; ${waiting}.` : `Held by ${number(holderCount)}; ${waiting}.`;
}
