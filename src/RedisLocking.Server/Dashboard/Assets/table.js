// Tables that become cards on a phone. They have explicit roles, because browsers drop the roles of a table with another display style.
import { make } from "./dom.js";

/**
 * columns: [[label, class, order], …]. The first column has the headings of the rows. A click on the heading of a column with an order calls
 * sortedBy(order). A minus before the order reverses it.
 */
export function makeTable(caption, columns, sortedBy = null) {
  const heads = columns.map(([label, kind, order]) => {
    const head = make("th", { scope: "col", role: "columnheader", className: kind });
    if (sortedBy === null || order === undefined) head.textContent = label;
    else head.append(make("button", { type: "button", className: "sort", textContent: label }));
    return head;
  });
  const body = make("tbody", { role: "rowgroup" });
  const element = make("table", { role: "table", className: sortedBy === null ? "" : "sortable" },
    make("caption", { textContent: caption }),
    make("thead", { role: "rowgroup" }, make("tr", { role: "row" }, ...heads)),
    body);

  let sort = null;
  heads.forEach((head, index) => head.firstElementChild?.addEventListener("click", () => {
    const order = columns[index][2];
    sortedBy(sort === order ? `-${order}` : order);
  }));

  /** Marks the column that the rows are sorted by. */
  function markSort(next) {
    sort = next;
    heads.forEach((head, index) => {
      const order = columns[index][2];
      if (order !== undefined && (sort === order || sort === `-${order}`)) head.setAttribute("aria-sort", isDescending(sort) ? "descending" : "ascending");
      else head.removeAttribute("aria-sort");
    });
  }

  return { element, body, columns, markSort };
}

// By default, waiters and waits are sorted in descending order, and the other columns in ascending order.
const largestFirst = new Set(["waiters", "age", "p50", "p99", "grants", "refusals", "cancellations"]);
const isDescending = sort => largestFirst.has(sort) || (sort.startsWith("-") && !largestFirst.has(sort.slice(1)));

/** A row with one list of nodes for each column. */
export function makeRow(table, contents) {
  return make("tr", { role: "row" }, ...table.columns.map(([label, kind], index) => {
    const isHeading = index === 0;
    const properties = { className: kind, role: isHeading ? "rowheader" : "cell", "data-label": label };
    return make(isHeading ? "th" : "td", isHeading ? { ...properties, scope: "row" } : properties, ...contents[index]);
  }));
}

/** Puts the rows into this order and removes the others. The focus stays where it is. */
export function arrange(table, rows) {
  const { body } = table;
  const focused = body.contains(document.activeElement) ? document.activeElement : null;
  const wanted = new Set(rows);
  const losesFocus = focused !== null && !wanted.has(focused.closest("tr"));
  for (const row of [...body.children]) {
    if (!wanted.has(row)) row.remove();
  }
  let place = body.firstElementChild;
  for (const row of rows) {
    if (row === place) place = place.nextElementSibling;
    else body.insertBefore(row, place);
  }
  if (losesFocus) table.element.closest("section").querySelector("h1").focus({ preventScroll: true });
  else if (focused !== null && document.activeElement !== focused) focused.focus({ preventScroll: true });
}
