// The placeholder sign-in form, which asks only for a name.
import { read, send } from "./api.js";
import { releaseEditsOfOtherTabs } from "./tabs.js";

/**
 * Manages the form at the top of the page. It never reloads the page, which would discard unsaved text.
 * onChange() is called when the user changes, and onFailure(response) when signing in or out fails.
 * beforeSignOut() resolves to false to stay signed in.
 */
export function createAccount(form, { onChange, onFailure, beforeSignOut = () => true }) {
  const account = { user: null, refresh };

  // Another tab can also sign in or out, because all tabs share the cookie.
  async function refresh() {
    const response = await read("/api/user");
    if (!response.ok || JSON.stringify(response.body) === JSON.stringify(account.user)) return;
    account.user = response.body;
    form.replaceChildren(...(account.user.name === null ? createSignInControls() : createSignOutControls(account.user)));
    onChange();
  }

  async function signIn() {
    await complete(await send("POST", "/api/user", { body: { name: new FormData(form).get("name") } }));
  }

  // Releasing an edit requires the cookie, so the edits are released first.
  async function signOut() {
    const isConfirmed = await beforeSignOut();
    if (!isConfirmed) return;
    await releaseEditsOfOtherTabs();
    await complete(await send("DELETE", "/api/user"));
  }

  async function complete(response) {
    if (!response.ok) return onFailure(response);
    await refresh();
    form.querySelector("input, button").focus();
  }

  form.addEventListener("submit", event => {
    event.preventDefault();
    if (account.user.name === null) signIn();
    else signOut();
  });
  return account;
}

function createSignInControls() {
  const label = document.createElement("label");
  label.htmlFor = "name";
  label.textContent = "Your name (no password: this is a sample)";
  const name = document.createElement("input");
  Object.assign(name, { id: "name", name: "name", required: true, maxLength: 60, autocomplete: "nickname" });
  return [label, name, button("Sign in")];
}

function createSignOutControls(user) {
  const who = document.createElement("span");
  who.textContent = user.isAdministrator ? `${user.name} (administrator)` : user.name;
  return [who, button("Sign out")];
}

function button(text) {
  const made = document.createElement("button");
  made.textContent = text;
  return made;
}
