// Represents this page's edit of a document, which is a lease that the page renews with heartbeats.
import { delay, describeFailure, isOutage, send } from "./api.js";
import { markAsEditing } from "./tabs.js";

export const signedOutMessage = "You are no longer editing this document, because you were signed out. What you typed is still on this page.";

export class Edit {
  /** The text that the server is known to have, or null after a save whose result is unknown. */
  savedText;
  hasSaved = false;
  isSaving = false;

  /** Whether the server is reachable, according to the last heartbeat or successful save. */
  isConnected = true;

  /** The reason why the edit is over, or null while it's active. */
  endMessage = null;

  #path;
  #handle;
  #heartbeatMilliseconds;
  #onChange;
  #saveCount = 0;
  #unmarkTab = markAsEditing();

  constructor(path, { handle, heartbeatMilliseconds }, text, onChange) {
    this.savedText = text;
    this.#path = path;
    this.#handle = handle;
    this.#heartbeatMilliseconds = heartbeatMilliseconds;
    this.#onChange = onChange;
    this.#sendHeartbeats();
  }

  get isActive() {
    return this.endMessage === null;
  }

  /** Saves the text and returns the response. */
  async save(text) {
    this.isSaving = true;
    this.#onChange();
    const response = await send("PUT", this.#path, { body: { handle: this.#handle, text } });
    this.isSaving = false;
    if (response.ok) {
      this.savedText = text;
      this.hasSaved = true;
      this.isConnected = true;
      this.#saveCount++;
    } else if (isOutage(response)) {
      this.savedText = null;
    }
    this.#endIfLost(response);
    this.#onChange();
    return response;
  }

  /** Releases the document and returns the response. The edit is over even if the request fails, because the lease then expires. */
  async release(endMessage = "") {
    this.endMessage = endMessage;
    this.#onChange();
    const response = await send("POST", `${this.#path}/cancel`, { body: { handle: this.#handle }, keepalive: true });
    this.#unmarkTab();
    return response;
  }

  async sendHeartbeat() {
    if (!this.isActive) return;
    const saveCount = this.#saveCount;
    const response = await send("POST", `${this.#path}/heartbeat`, { body: { handle: this.#handle }, timeoutMilliseconds: this.#heartbeatMilliseconds });

    // A save that has succeeded in the meantime is more recent than this heartbeat.
    this.isConnected = response.ok || saveCount !== this.#saveCount;

    // The handle is valid, so a 400 response means that another user has signed in.
    if (response.status === 400) this.#end(signedOutMessage);
    else this.#endIfLost(response);
    this.#onChange();
  }

  // A failed heartbeat doesn't end the edit, because the lease lasts for three intervals.
  async #sendHeartbeats() {
    while (this.isActive) {
      await delay(this.#heartbeatMilliseconds);
      await this.sendHeartbeat();
    }
  }

  #endIfLost(response) {
    if (response.status === 410) this.#end(describeFailure(response));
    else if (response.status === 401) this.#end(signedOutMessage);
  }

  #end(message) {
    this.endMessage ??= message;
    this.#unmarkTab();
  }
}
