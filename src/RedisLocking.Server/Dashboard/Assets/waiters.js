// The table of the waiters of one lock, the next first.
import { make, say } from "./dom.js";
import { many } from "./format.js";
import { ageNodes, ownerNodes, placeNodes } from "./holder.js";
import { makeRow, makeTable } from "./table.js";

const columns = [["Owner", "who-cell"], ["Process", "place"], ["Waiting for", "number"]];
const countingNote = "Each request that waits at this service instance has a row. A row of another process is its queue entry, which can represent "
  + "multiple callers and keeps the label of the first one, even after that caller has left.";

export function waitersTable() {
  const table = makeTable("Waiters in queue order", columns);
  const note = make("p", { className: "quiet" });
  let shown = null;

  function show({ queue, waiters }) {
    const face = JSON.stringify(queue);
    if (face !== shown) {
      shown = face;
      table.body.replaceChildren(...queue.map(waiter => makeRow(table, [ownerNodes(waiter), placeNodes(waiter), ageNodes(waiter)])));
    }
    table.element.hidden = queue.length === 0;
    const unlisted = waiters - queue.length;
    const more = unlisted > 0 ? `${many(unlisted, "more waiter")} not listed. ` : "";
    note.classList.toggle("footnote", queue.length > 0);
    say(note, waiters === 0 ? "None in other processes." : more + countingNote);
  }

  table.element.hidden = true;
  return { element: make("div", {}, table.element, note), show };
}
