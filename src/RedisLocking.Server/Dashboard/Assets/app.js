// The entry point: signs in, and then shows the page that the address names.
import { readService } from "./api.js";
import { openFrame } from "./frame.js";
import { hideService, showService } from "./header.js";
import { session } from "./session.js";
import { openSignIn } from "./sign-in.js";
import { keepKeyInNewTabs } from "./tabs.js";
import { trouble } from "./trouble.js";

const main = document.getElementById("main");
const tryAgain = 3_000;
let closeFrame = null;

async function begin() {
  try {
    open(await readService());
  } catch (problem) {
    if (problem.status === 401) return askForKey(session.key === null ? "" : "The API key is not valid.");
    trouble.show(problem);
    setTimeout(begin, tryAgain);
  }
}

function open(service) {
  const signOut = () => askForKey("");
  trouble.show(null);
  showService(service, signOut);
  closeFrame = openFrame(service, () => askForKey("The API key is no longer valid."), current => {
    if (JSON.stringify(current.caller) === JSON.stringify(service.caller)) return showService(current, signOut);

    // The buttons and notes of a page depend on the key's scopes and prefixes.
    closeFrame();
    open(current);
  });
}

function askForKey(sentence) {
  session.key = null;
  closeFrame?.();
  closeFrame = null;
  trouble.show(null);
  hideService();
  const page = openSignIn(sentence, service => {
    open(service);
    document.getElementById("heading").focus({ preventScroll: true });
  });
  main.replaceChildren(page.element);
  document.title = `${page.title} · RedisLocking`;
  page.input.focus();
}

// The part behind the # names the current page, so the skip link must not change it.
document.getElementById("skip").addEventListener("click", event => {
  event.preventDefault();
  main.focus();
});

keepKeyInNewTabs();
begin();
