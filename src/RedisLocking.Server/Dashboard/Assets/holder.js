// Describes the holder of a lock in one or two lines.
import { countDown, countUp } from "./clock.js";
import { make } from "./dom.js";
import { none } from "./format.js";
import { nameNodes, plainName } from "./names.js";

export const badge = text => make("span", { className: "badge", textContent: text });

const releasedText = "released, in its minimum hold";

/** Whether the lease was released, and the lock stays taken only for its minimum hold. The last part but one of its id tells it. A waiter has no id. */
const isReleased = holder => /\/released-[^/]*\/[^/]*$/.test(holder.leaseId ?? "");

/** The label of the owner, or a text that there is none. */
export function ownerNodes(holder) {
  const owner = holder.owner === null
    ? make("span", { className: "quiet", textContent: "no label" })
    : make("bdi", { className: "owner" }, ...nameNodes(holder.owner));
  const marks = [holder.mode, isReleased(holder) && releasedText].filter(Boolean);
  return [owner, ...marks.flatMap(mark => [" ", badge(mark)])];
}

/** The machine and the process of the holder. */
export function placeNodes(holder) {
  if (holder.detached) return [badge("detached")];
  if (holder.machine === null) return [make("span", { className: "quiet", textContent: none })];
  return [make("span", { className: "place" }, make("bdi", {}, ...nameNodes(holder.machine)), ` · process ${holder.processId ?? "?"}`)];
}

/** The same in one string: "job-7 (node-1, process 4711)". */
export function holderText(holder) {
  const place = holder.detached ? "detached" : holder.machine === null ? null : `${plainName(holder.machine)}, process ${holder.processId ?? "?"}`;
  const owner = holder.owner === null ? "no label" : plainName(holder.owner);
  const notes = [place, isReleased(holder) && releasedText].filter(Boolean);
  return notes.length === 0 ? owner : `${owner} (${notes.join("; ")})`;
}

export const ageNote = "For a .NET process, the age includes its wait for the lock, and can span consecutive holders in that process. "
  + "A busy lock can therefore look as old as one whose holder hangs.";

/** The time since a holder or waiter started. */
export function ageNodes({ since }) {
  if (since === null) return [none];
  const age = make("span");
  countUp(age, since);
  return [age];
}

/** The age of a lease. Unless the lease is detached, the store only has the time when its process requested the lock. */
export function holderAgeNodes(holder) {
  const includesWait = holder.since !== null && !holder.detached;
  if (!includesWait) return ageNodes(holder);
  return [...ageNodes(holder), " ", make("span", { className: "line quiet", textContent: "incl. wait" })];
}

/** The remaining time, as text and as a bar. When it has ended, due gets the name of the lock. */
export function lifetime(holder, name) {
  if (holder.expiresIn === null) return { nodes: ["never"], update() {} };
  const left = make("span", { "data-lock": name });
  const bar = make("span", { className: "bar", "aria-hidden": "true" });
  countDown(left, bar, holder.expiresIn, holder.since);
  return { nodes: [left, bar], update: next => countDown(left, bar, next.expiresIn, next.since) };
}
