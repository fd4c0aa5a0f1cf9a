import { delay, describeFailure, describeReadFailure, editedBy, pollMilliseconds, read, setText } from "./api.js";
import { createAccount } from "./user.js";

const list = document.getElementById("documents");
const trouble = document.getElementById("trouble");
let documents = [];
let readProblem = "";
let accountProblem = "";

const account = createAccount(document.getElementById("user"), {
  onChange() {
    accountProblem = "";
    renderList();
    renderProblem();
  },
  onFailure(response) {
    accountProblem = describeFailure(response);
    renderProblem();
  },
});

function createItem(found, me) {
  const link = document.createElement("a");
  link.href = `/documents/${found.id}`;
  link.textContent = found.title;
  const editor = document.createElement("p");
  editor.className = "quiet";
  editor.textContent = editedBy(found.editor, me) || "free";
  const item = document.createElement("li");
  item.append(link, editor);
  return item;
}

function renderList() {
  const focused = document.activeElement?.getAttribute("href");
  list.replaceChildren(...documents.map(found => createItem(found, account.user?.name)));
  if (focused) list.querySelector(`a[href="${focused}"]`)?.focus();
}

function renderProblem() {
  setText(trouble, readProblem || accountProblem);
}

async function refresh() {
  const response = await read("/api/documents");
  readProblem = response.ok ? "" : describeReadFailure(response);
  renderProblem();
  if (!response.ok || JSON.stringify(response.body) === JSON.stringify(documents)) return;
  documents = response.body;
  renderList();
}

for (;;) {
  await Promise.all([account.refresh(), refresh()]);
  await delay(pollMilliseconds);
}
