// The holders of one lock as a table.
import { make, say } from "./dom.js";
import { many } from "./format.js";
import { ageNote, holderAgeNodes, lifetime, ownerNodes, placeNodes } from "./holder.js";
import { nameNodes } from "./names.js";
import { makeRow, makeTable } from "./table.js";

const columns = [["Owner", "who-cell"], ["Process", "place"], ["Age", "number"], ["Expires in", "number lifetime"], ["Lease", "lease"]];

export function holdersTable(name) {
  const table = makeTable("Current holders", columns);
  const note = make("p", { className: "quiet" });
  const footnote = make("p", { className: "footnote quiet", textContent: ageNote });
  let lives = [];
  let shown = null;

  function show({ holders, holderCount }) {
    const face = JSON.stringify(holders.map(holder => ({ ...holder, expiresIn: holder.expiresIn === null })));
    if (face !== shown) {
      shown = face;
      lives = holders.map(holder => lifetime(holder, name));
      table.body.replaceChildren(...holders.map((holder, index) => makeRow(table, [
        ownerNodes(holder), placeNodes(holder), holderAgeNodes(holder), lives[index].nodes, nameNodes(holder.leaseId),
      ])));
    } else {
      holders.forEach((holder, index) => lives[index].update(holder));
    }
    table.element.hidden = holders.length === 0;
    const unnamed = holderCount - holders.length;
    say(note, holderCount === 0 ? "None." : unnamed > 0 ? `And ${many(unnamed, "other")}, with later expiration.` : "");
    note.hidden = note.textContent === "";
  }

  table.element.hidden = true;
  return { element: make("div", {}, table.element, footnote, note), show };
}
