// The events of one lock that the service remembers, the newest first.
import { make, say } from "./dom.js";
import { none, time, wait } from "./format.js";
import { badge } from "./holder.js";
import { nameNodes } from "./names.js";
import { makeRow, makeTable } from "./table.js";

const columns = [["Time", "when"], ["Event", "event-cell"], ["Owner", "who-cell"], ["Waited", "number"], ["Token", "number token"], ["Lease", "lease"]];

const words = {
  granted: "acquired", released: "released", expired: "expired", "handed-off": "handed off", forced: "force-released", ended: "ended, cause unknown",
};

const maxEvents = 100; // The number that the service retains for one lock.
const scopeNote = "These are the events that this service instance has retained since it started. Short leases of .NET applications can be missing.";
const inferredNote = "An inferred event wasn't reported to the service, which only found that a lease had appeared or disappeared. "
  + "If the cause is unknown, an application might have released the lease, or it might be lost while its holder is still running.";

export function historyTable() {
  const table = makeTable("Events, newest first", columns);
  const note = make("p", { className: "quiet" });
  let shown = null;

  function show(events) {
    const face = JSON.stringify(events);
    if (face === shown) return;
    shown = face;
    table.body.replaceChildren(...events.map(event => makeRow(table, contents(event))));
    table.element.hidden = events.length === 0;
    note.classList.toggle("footnote", events.length > 0);
    say(note, describe(events));
  }

  table.element.hidden = true;
  return { element: make("div", {}, table.element, note), show };
}

function describe(events) {
  if (events.length === 0) return "This service instance has no events for this lock.";
  const sentences = [scopeNote];
  if (events.length >= maxEvents) sentences.push(`Only the latest ${maxEvents} events are shown.`);
  if (events.some(event => event.inferred)) sentences.push(inferredNote);
  return sentences.join(" ");
}

function eventNodes({ type, by, inferred }) {
  const nodes = [make("span", { className: `event ${type}`, textContent: words[type] ?? type })];
  if (by) nodes.push(" by ", make("bdi", { className: "owner" }, ...nameNodes(by)));
  if (inferred) nodes.push(" ", badge("inferred"));
  return nodes;
}

function contents(event) {
  const at = new Date(event.at);
  return [
    [make("time", { dateTime: event.at, textContent: time(at) })],
    eventNodes(event),
    [event.owner === null ? none : make("bdi", {}, ...nameNodes(event.owner))],
    [wait(event.waited)],
    [event.token === null ? none : String(event.token)],
    event.leaseId === null ? [none] : nameNodes(event.leaseId),
  ];
}
