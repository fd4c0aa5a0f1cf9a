// Lets the tab that signs out wait until the browser's other tabs have released their edits.
// Web Locks are available only with HTTPS or on localhost. Without them, an edit that isn't released in time expires.

const lockName = "editing";
const maxWaitMilliseconds = 5_000;
const signOuts = new BroadcastChannel("sign-out");

/** Marks this tab as having an edit, until the returned function is called. */
export function markAsEditing() {
  const { promise, resolve } = Promise.withResolvers();
  navigator.locks?.request(lockName, { mode: "shared" }, () => promise);
  return resolve;
}

export function onSignOutInOtherTab(listener) {
  signOuts.addEventListener("message", listener);
}

export async function releaseEditsOfOtherTabs() {
  signOuts.postMessage(null);
  try {
    await navigator.locks?.request(lockName, { signal: AbortSignal.timeout(maxWaitMilliseconds) }, () => {});
  } catch {
    // A tab that doesn't respond must not prevent the sign-out.
  }
}
