// Calls the server, and describes its responses.

export const pollMilliseconds = 3_000;
const readTimeoutMilliseconds = 5_000;

/** Sends a request. If the server doesn't respond in time, the result has the status 0. */
export async function send(method, path, { body, keepalive = false, timeoutMilliseconds = 20_000 } = {}) {
  try {
    const response = await fetch(path, {
      method,
      headers: body ? { "Content-Type": "application/json" } : {},
      body: body && JSON.stringify(body),
      keepalive,
      cache: "no-store",
      signal: AbortSignal.timeout(timeoutMilliseconds),
    });
    const isJson = response.headers.get("Content-Type")?.includes("json");
    return { ok: response.ok, status: response.status, body: isJson ? await response.json() : null };
  } catch {
    return { ok: false, status: 0, body: null };
  }
}

export const read = path => send("GET", path, { timeoutMilliseconds: readTimeoutMilliseconds });

export const isOutage = response => response.status === 0 || response.status >= 500;

/** Returns the message for a failed action. */
export function describeFailure(response) {
  if (response.status === 0) return "The server didn't respond, so the result is unknown. Try again in a moment.";
  if (response.status === 401) return "Sign in first, using the form at the top of the page.";
  return response.body?.detail ?? response.body?.title ?? `The server returned status ${response.status}.`;
}

/** Returns the message for a failed read, which the page retries automatically. */
export function describeReadFailure(response) {
  return isOutage(response) ? "The server is unavailable, so this page might be out of date." : describeFailure(response);
}

/** Sets the text only if it differs, because a screen reader would otherwise read it again. */
export function setText(element, text) {
  if (element.textContent !== text) element.textContent = text;
}

export const delay = milliseconds => new Promise(resolve => setTimeout(resolve, milliseconds));

/** Returns a text such as "being edited by ann, for 3 minutes", or an empty string if the document is free. */
export function editedBy(editor, me) {
  if (!editor) return "";
  const who = editor.name === null ? "another user" : editor.name === me ? `${editor.name} (you)` : editor.name;
  return `being edited by ${who}, ${duration(editor.seconds)}`;
}

function duration(seconds) {
  const minutes = Math.floor(seconds / 60);
  if (minutes < 1) return "for less than a minute";
  if (minutes < 60) return `for ${minutes} ${minutes === 1 ? "minute" : "minutes"}`;
  const hours = Math.floor(minutes / 60);
  return `for ${hours} ${hours === 1 ? "hour" : "hours"}`;
}
