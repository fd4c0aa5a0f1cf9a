// Takes a lock away from its holders, after a confirmation that names them.
import { forceRelease } from "./api.js";
import { openConfirmation } from "./dialog.js";
import { make, say } from "./dom.js";
import { many } from "./format.js";
import { holderText } from "./holder.js";

const changeNotes = {
  gone: "The listed holders no longer hold the lock. Any new holder keeps it.",
  joined: "The holders have changed. Others now share the lock, and would also lose it.",
  left: "Some of the listed holders no longer hold the lock.",
};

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

// The dialog lists the holders at the time when it was opened. The list never changes, so a click can't confirm a holder that has just appeared.
function openDialog(section, name, listed, finished) {
  const note = make("p", { className: "note", role: "alert" });
  const consent = make("input", { type: "checkbox" });
  const consentLabel = make("label", { className: "consent" }, consent, " Also release the holders that aren't listed");
  const confirm = make("button", { type: "button", className: "danger filled", textContent: "Force-release" });
  const { element, cancel } = openConfirmation(section, { verb: "Force-release", name, text: describe(listed), controls: [note, consentLabel], confirm });

  let current = listed;
  let leaseId = null; // Every request specifies the lease of the first one, so a retry can't release a later holder.
  let isSending = false;
  let failure = null;

  function render() {
    const change = findChange(listed, current);
    const failureText = failure?.describeAction({ unknown: "It is unknown whether the lock was released.", rejected: "The lock was not released." });
    say(note, [failureText, changeNotes[change]].filter(Boolean).join(" "));
    consentLabel.hidden = change !== "joined";

    // After a lost response, a retry reports what happened to the confirmed holder.
    const hasNothingToRelease = change === "gone" && !failure?.isOutage;
    const isBlocked = hasNothingToRelease || (change === "joined" && !consent.checked);
    if (isBlocked && document.activeElement === confirm) cancel.focus();
    confirm.disabled = isSending || isBlocked;
  }

  async function send() {
    const isRetry = leaseId !== null;
    leaseId ??= (findRemaining(listed, current)[0] ?? listed.holders[0]).leaseId;
    isSending = true;
    failure = null;
    render();
    try {
      const forced = await forceRelease(name, leaseId);
      finish(`Force-released from ${forced.holders.map(holderText).join("; ")}. A resource that has seen token ${forced.token} rejects their later writes.`);
    } catch (problem) {
      if (problem.status === 410) {
        const effect = isRetry ? "The previous request might have released it. This one released nothing." : "Nothing was released.";
        finish(`The holder that you confirmed no longer holds the lock. ${effect}`);
        return;
      }
      isSending = false;
      failure = problem;
      render();
    }
  }

  function finish(sentence) {
    element.close();
    finished(sentence);
  }

  function show(lock) {
    current = lock;
    render();
  }

  consent.addEventListener("change", render);
  confirm.addEventListener("click", send);
  render();
  return { show };
}

function describe({ holders, holderCount }) {
  const items = holders.map(holderText);
  if (holderCount > holders.length) items.push(many(holderCount - holders.length, "other"));
  return [
    make("p", { textContent: "These holders lose the lock:" }),
    make("ul", { className: "holders" }, ...items.map(textContent => make("li", { textContent }))),
    make("p", {}, make("strong", { textContent: "Their code continues to run." }),
      " They detect that the lock is lost, and the next waiter acquires it. Their later writes are rejected only by a resource that compares ",
      "fencing tokens, because the token of this release is greater than theirs."),
  ];
}

function findRemaining(listed, current) {
  const currentIds = new Set(current.holders.map(holder => holder.leaseId));
  return listed.holders.filter(holder => currentIds.has(holder.leaseId));
}

/** Returns a key of changeNotes, or null if the holders are unchanged. The service orders them by expiration, so the order is ignored. */
function findChange(listed, current) {
  // Renewals change which holders a truncated list contains, so only their number can be compared.
  const isTruncated = current.holderCount > current.holders.length || listed.holderCount > listed.holders.length;
  const remainingCount = isTruncated ? Math.min(listed.holderCount, current.holderCount) : findRemaining(listed, current).length;
  if (remainingCount === 0) return "gone";
  if (remainingCount < current.holderCount) return "joined";
  return remainingCount < listed.holderCount ? "left" : null;
}
