// Takes a lock away from its holders, after a confirmation that names them.
import { forceRelease } from "./api.js";
import { make, say } from "./dom.js";
import { many } from "./format.js";
import { holderText } from "./holder.js";
import { nameNodes } from "./names.js";

/** The button, the confirmation and the result. Calls done() after a change. */
export function forceButton(name, done) {
  const button = make("button", { type: "button", className: "danger", textContent: "Force-release…", hidden: true });
  const result = make("p", { className: "result", role: "status", tabIndex: -1, hidden: true });
  let shown = null;
  let dialog = null;

  button.addEventListener("click", () => {
    dialog = openDialog(button.closest("section"), name, shown, sentence => {
      say(result, sentence);
      result.hidden = false;
      result.focus();
      done();
    });
  });

  function show(lock) {
    shown = lock;
    button.hidden = lock.holderCount === 0;
    dialog?.show(lock);
  }

  return { button, result, show };
}

function openDialog(place, name, lock, finished) {
  const list = make("ul", { className: "holders" });
  const note = make("p", { className: "note", role: "alert" });
  const cancel = make("button", { type: "button", autofocus: true, textContent: "Cancel" });
  const confirm = make("button", { type: "button", className: "danger filled", textContent: "Force-release" });
  const element = make("dialog", { "aria-labelledby": "force-heading", "aria-describedby": "force-text" },
    make("h2", { id: "force-heading" }, "Force-release ", make("bdi", { className: "mono" }, ...nameNodes(name)), "?"),
    make("div", { id: "force-text" },
      make("p", { textContent: "These holders lose the lock:" }), list,
      make("p", {}, make("strong", { textContent: "Their code continues to run." }),
        " They detect that the lock is lost, and the next waiter acquires it. Their later writes are rejected only by a resource that compares ",
        "fencing tokens, because the token of this release is greater than theirs.")),
    note, make("div", { className: "buttons" }, cancel, confirm));

  let leases = null;
  let seen = lock;
  let isSending = false;
  function show(next) {
    seen = next;
    const now = JSON.stringify(next.holders.map(holder => holder.leaseId));
    if (now === leases) return;
    // The user is about to confirm, and has read other names.
    if (leases !== null) {
      say(note, next.holderCount === 0 ? "The lock is no longer held." : "The holders have changed. Review the list before you confirm.");
      cancel.focus();
    }
    leases = now;
    const unnamed = next.holderCount - next.holders.length;
    list.replaceChildren(
      ...next.holders.map(holder => make("li", { textContent: holderText(holder) })),
      ...(unnamed > 0 ? [make("li", { textContent: many(unnamed, "other") })] : []));
    updateButton();
  }

  function updateButton() {
    confirm.disabled = isSending || seen.holderCount === 0;
  }

  cancel.addEventListener("click", () => element.close());
  element.addEventListener("close", () => element.remove());
  confirm.addEventListener("click", async () => {
    isSending = true;
    updateButton();
    say(note, "");
    try {
      const forced = await forceRelease(name, seen.holders[0].leaseId); // A new holder keeps the lock.
      element.close();
      finished(`Force-released from ${forced.holders.map(holderText).join("; ")}. A resource that has seen token ${forced.token} rejects their later writes.`);
    } catch (problem) {
      if (problem.status === 410) {
        element.close();
        finished("The holder that you confirmed no longer holds the lock. Nothing was released.");
      } else {
        isSending = false;
        updateButton();
        say(note, `${problem.isOutage ? "It is unknown whether the lock was released. " : "The lock was not released. "}${problem.message}`);
      }
    }
  });

  show(lock);
  place.append(element); // It disappears together with the page.
  element.showModal();
  return { show };
}
