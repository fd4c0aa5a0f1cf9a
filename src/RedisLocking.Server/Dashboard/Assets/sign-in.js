// The form for the API key, if the service requires one.
import { readService } from "./api.js";
import { make, say } from "./dom.js";
import { session } from "./session.js";

/** Shows the form, with an optional sentence above it. Calls signedIn(service) when the service has accepted the key. */
export function openSignIn(sentence, signedIn) {
  const input = make("input", { id: "key", type: "password", required: true, autocomplete: "current-password", spellcheck: false });
  const button = make("button", { type: "submit", className: "filled", textContent: "Sign in" });
  const note = make("p", { className: "note", role: "alert", textContent: sentence });
  const form = make("form", { className: "sign-in" },
    make("label", { htmlFor: "key", textContent: "API key" }), input, button, note,
    make("p", { className: "quiet", textContent: "The key is stored in this tab until you sign out or close it. The read scope shows locks, and the admin scope can also force-release them. Get a key from the operator of the service." }));

  form.addEventListener("submit", async event => {
    event.preventDefault();
    const key = input.value.trim().replace(/^Bearer\s+/i, ""); // Users also paste the header of a command.
    button.disabled = true;
    say(note, "");
    try {
      if (!/^[\x21-\x7e]+$/.test(key)) throw Object.assign(new Error(), { status: 401 }); // A header cannot contain it.
      const service = await readService(key);
      session.key = key;
      signedIn(service);
    } catch (problem) {
      say(note, problem.status === 401 ? "The API key is not valid." : problem.message);
      button.disabled = false;
      input.select();
    }
  });

  const heading = make("h1", { id: "heading", tabIndex: -1, textContent: "Sign in" });
  return { element: make("section", { "aria-labelledby": "heading", className: "narrow" }, heading, form), title: "Sign in", input };
}
