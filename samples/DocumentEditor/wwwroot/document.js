// The page of one document. Every message is derived from the state below, so that it disappears when it's no longer true.
import { delay, describeFailure, describeReadFailure, editedBy, isOutage, pollMilliseconds, read, send, setText } from "./api.js";
import { Edit, signedOutMessage } from "./edit.js";
import { onSignOutInOtherTab } from "./tabs.js";
import { createAccount } from "./user.js";

const path = `/api/documents/${location.pathname.split("/").findLast(Boolean)}`;
const disconnectedMessage = "The server is unavailable. If this continues, your editing session will expire, but your text will remain on this page.";
const notReleasedMessage = "The server didn't confirm that the document was released. It becomes free when your edit expires.";
const page = Object.fromEntries([...document.querySelectorAll("[id]")].map(element => [element.id, element]));

let stored = null; // The document as it was last read.
let failedRead = null; // The response to the last read, if it failed.
let failedAction = null; // The status and message of the user's last action, if it failed.
let edit = null;
let keptText = ""; // The unsaved text of previous edits.
let readCount = 0;
let actions = Promise.resolve();

const account = createAccount(page.user, {
  onChange() {
    failedAction = null;
    render();
  },
  onFailure: showFailure,
  beforeSignOut: () => enqueue(closeForSignOut),
});

const isEditing = () => edit?.isActive === true;
const hasUnsavedDraft = () => edit !== null && page.draft.value !== edit.savedText;
const hasUnsavedText = () => hasUnsavedDraft() || keptText !== "";
const confirmDiscard = () => confirm("Discard your unsaved changes?");

function render() {
  const otherEditor = isEditing() || failedRead !== null ? null : stored?.editor ?? null;
  setText(page.editor, isEditing() ? describeEdit() : editedBy(otherEditor, account.user?.name));
  page.editor.classList.toggle("busy", otherEditor !== null);
  setText(page.banner, describeProblems());

  page.editing.hidden = edit === null;
  page.reading.hidden = isEditing() || stored === null;
  renderSaveButtons();
  page["take-over"].hidden = !account.user?.isAdministrator || otherEditor === null;
  setText(page.cancel, isEditing() ? "Cancel" : "Close");
  setText(page.edit, edit === null ? "Edit" : "Edit again");
  page.kept.hidden = keptText === "";
  setText(page["kept-text"], keptText);
  if (stored === null) return;

  document.title = stored.title;
  setText(page.title, stored.title);
  setText(page.stored, stored.text);
  setText(page["saved-by"], stored.savedBy === null ? "" : `Saved by ${stored.savedBy}.`);
}

// An edit that is over can't be saved. If one of the buttons has the focus, it moves to the text, which the user might want to copy.
function renderSaveButtons() {
  const buttons = [page.save, page["save-and-close"]];
  if (!isEditing() && buttons.includes(document.activeElement)) page.draft.focus();
  for (const button of buttons) button.hidden = !isEditing();
}

function describeEdit() {
  if (edit.isSaving) return "Saving…";
  if (hasUnsavedDraft()) return "You have unsaved changes.";
  return edit.hasSaved ? "Saved." : "You are editing this document.";
}

function describeProblems() {
  const messages = new Set([edit?.endMessage, failedAction?.message, describeExpiration(), describeConnection()]);
  return [...messages].filter(Boolean).join(" ");
}

// The time comes from the last read, so it decreases with each poll.
function describeExpiration() {
  const editor = failedRead === null ? stored?.editor ?? null : null;
  const isBlockedByOwnEdit = failedAction?.status === 409 && editor !== null && editor.name === account.user?.name;
  return isBlockedByOwnEdit ? `Otherwise, it expires within ${editor.expiresInSeconds} s, and you can then try again.` : "";
}

function describeConnection() {
  if (isEditing()) return edit.isConnected ? "" : disconnectedMessage;
  if (failedRead === null) return "";
  return failedRead.status === 404 ? "This document doesn't exist." : describeReadFailure(failedRead);
}

function showFailure(response, message = describeFailure(response)) {
  failedAction = { status: response.status, message };
  render();
}

async function refresh() {
  const readNumber = ++readCount;
  const response = await read(path);
  if (readNumber !== readCount || isEditing()) return;

  if (response.ok && isFailedActionOutdated(response.body)) failedAction = null;
  failedRead = response.ok ? null : response;
  if (response.ok) stored = response.body;
  else if (response.status === 404) stored = null;
  render();
}

function isFailedActionOutdated(current) {
  if (failedAction === null) return false;
  if (failedAction.status === 409) return current.editor === null || (stored?.editor && current.editor.name !== stored.editor.name);
  const hasRecovered = failedRead !== null && isOutage(failedAction);
  const hasExpired = failedAction.message === notReleasedMessage && current.editor === null;
  return hasRecovered || hasExpired;
}

/** Runs an action after the previous ones have completed, so that no click is ignored and saves arrive in order. */
function enqueue(action) {
  actions = actions.then(() => {
    failedAction = null;
    render();
    return action();
  });
  return actions;
}

async function startEdit(action) {
  if (isEditing()) return;
  const response = await send("POST", `${path}/${action}`);
  if (!response.ok) {
    showFailure(response);
    refresh();
    return;
  }

  if (hasUnsavedDraft()) keptText = [page.draft.value, keptText].filter(Boolean).join("\n\n* * *\n\n");

  // Read the text back, because a text area normalizes line breaks.
  page.draft.value = response.body.text;
  edit = new Edit(path, response.body, page.draft.value, render);
  failedRead = null;
  render();
  page.draft.focus();
}

/** Returns whether the text was saved. */
async function save() {
  if (!isEditing()) return false;
  const response = await edit.save(page.draft.value);

  // If the edit is over, the banner already shows why.
  if (!response.ok && isEditing()) showFailure(response);
  return response.ok;
}

// Saving and releasing are separate requests. A save whose response is lost can then be retried, and text that is typed during the save isn't discarded.
async function saveAndClose() {
  const isSaved = await save();
  if (isSaved && !hasUnsavedDraft()) await close();
}

async function cancel() {
  if (edit === null) return;
  if (!hasUnsavedDraft() || confirmDiscard()) await close();
}

/** Returns whether the user agrees to sign out. */
async function closeForSignOut() {
  if (hasUnsavedText() && !confirmDiscard()) return false;
  keptText = "";
  if (edit !== null) await close();
  render();
  return true;
}

async function close() {
  const closed = edit;
  edit = null;
  if (closed.isActive && stored !== null) {
    const savedState = closed.hasSaved && closed.savedText !== null ? { text: closed.savedText, savedBy: account.user.name } : {};
    stored = { ...stored, ...savedState, editor: null };
  }
  render();
  page.edit.focus();

  if (closed.isActive) {
    const response = await closed.release();
    if (!response.ok) showFailure(response, notReleasedMessage);
  }
  refresh();
}

function discardKeptText() {
  if (!confirmDiscard()) return;
  keptText = "";
  render();
  (edit === null ? page.edit : page.draft).focus();
}

page.edit.addEventListener("click", () => enqueue(() => startEdit("edit")));
page["take-over"].addEventListener("click", () => enqueue(() => startEdit("take-over")));
page["save-and-close"].addEventListener("click", () => enqueue(saveAndClose));
page.cancel.addEventListener("click", () => enqueue(cancel));
page["discard-kept"].addEventListener("click", discardKeptText);
page.draft.addEventListener("input", render);
page.editing.addEventListener("submit", event => {
  event.preventDefault();
  enqueue(save);
});

onSignOutInOtherTab(() => {
  if (isEditing()) edit.release(signedOutMessage);
});

addEventListener("beforeunload", event => {
  if (hasUnsavedText()) event.preventDefault();
});

// Release the document when the user leaves, so that others don't have to wait for the lease to expire.
addEventListener("pagehide", () => {
  if (isEditing()) edit.release("You are no longer editing this document, because you left the page. What you typed is still on this page.");
});

// The browser might have suspended the timers of a hidden page, so check immediately whether the edit is still valid.
document.addEventListener("visibilitychange", () => {
  if (document.visibilityState === "visible") edit?.sendHeartbeat();
});

for (;;) {
  if (!isEditing()) await Promise.all([account.refresh(), refresh()]);
  await delay(pollMilliseconds);
}
