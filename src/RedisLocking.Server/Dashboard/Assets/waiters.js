// The table of the waiters of one lock, the next first.
import { make, say } from "./dom.js";
import { many } from "./format.js";
import { ageNodes, ownerNodes, placeNodes } from "./holder.js";
import { makeRow, makeTable } from "./table.js";

const columns = [["Owner", "who-cell"], ["Process", "place"], ["Waiting for", "number"]];
const countingNote = "The count is per service instance. Each row is a queue entry of an instance or process, and can represent multiple requests.";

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
    say(note, waiters === 0 ? "None in other processes." : more + countingNote);
  }

  table.element.hidden = true;
  return { element: make("div", {}, table.element, note), show };
}
