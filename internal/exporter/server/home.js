"use strict";
// The page is drawn from two things: the last answer of the exporter, and what the reader has chosen. Each change arranges a copy of
// the answer, and then changes only what differs on the screen. So scroll positions, focus and selected text stay.

const refreshEvery = 10000;
const search = document.getElementById("search");
const collator = new Intl.Collator("en", {numeric: true});
const choices = new Map(); // by the ID of a table
const folds = new Map(); // whether a fold is open, by its ID
let answer = document.body.cloneNode(true);
let answerTitle = document.title;

function choiceOf(id) {
  if (!choices.has(id)) choices.set(id, {column: "", descending: false, filters: new Map(), unfolded: false});
  return choices.get(id);
}

// compareCells puts empty cells last in both directions.
function compareCells(a, b, descending) {
  if (!a.text || !b.text) return !a.text - !b.text;
  const order = (a.order - b.order) || collator.compare(a.text, b.text);
  return descending ? -order : order;
}

function sortRows(list, heads, choice) {
  const column = heads.findIndex(head => head.textContent === choice.column);
  if (column < 0) return;
  heads[column].setAttribute("aria-sort", choice.descending ? "descending" : "ascending");
  const body = list.querySelector("tbody");
  const keys = [...body.rows].map(row => ({row, text: row.cells[column].textContent, order: Number(row.cells[column].dataset.order)}));
  keys.sort((a, b) => compareCells(a, b, choice.descending));
  body.replaceChildren(...keys.map(key => key.row));
}

// addFilters adds a menu for each column that has one, or that a link of the diagram has filtered.
function addFilters(list, heads, rows, choice) {
  heads.forEach((head, column) => {
    const name = head.textContent, chosen = choice.filters.get(name) ?? "";
    if (!chosen && !head.hasAttribute("data-filter")) return;
    const values = new Set([chosen, ...rows.map(row => row.cells[column].textContent)]);
    values.delete("");
    const menu = document.createElement("select");
    menu.name = name;
    menu.setAttribute("aria-label", name);
    menu.classList.toggle("active", chosen !== "");
    menu.add(new Option(name + ": all", ""));
    for (const value of [...values].sort(collator.compare)) menu.add(new Option(value, value));
    list.querySelector(".filters").append(menu);
  });
}

// arrangeTable sorts, filters and folds a table. It returns the number of rows that match.
function arrangeTable(list, words) {
  const choice = choiceOf(list.id), heads = [...list.querySelectorAll("th")];
  sortRows(list, heads, choice);
  const rows = [...list.querySelectorAll("tbody tr")];
  addFilters(list, heads, rows, choice);
  const wanted = heads.map(head => choice.filters.get(head.textContent));
  const limit = choice.unfolded || words.length ? 0 : Number(list.dataset.shown);
  let matching = 0, folded = 0;
  for (const row of rows) {
    const texts = [...row.cells].map(cell => cell.textContent), text = texts.join(" ").toLowerCase();
    row.hidden = !words.every(word => text.includes(word)) || wanted.some((value, i) => value && value !== texts[i]);
    if (row.hidden) continue;
    const lasts = row.querySelector("[data-lasts]") !== null;
    if (++matching > limit && limit && !lasts) {
      row.hidden = true;
      folded++;
    }
    for (const fold of row.querySelectorAll("details")) fold.open = folds.get(fold.id) ?? (lasts || words.length > 0);
  }
  for (const head of heads) {
    const button = document.createElement("button");
    button.textContent = head.textContent;
    head.replaceChildren(button);
  }
  const more = list.querySelector(".more");
  more.hidden = folded === 0;
  more.textContent = `Show ${folded} more`;
  if (rows.length && !matching) list.querySelector(".note").append(" No row matches.");
  return matching;
}

// searchWords returns the words of the search. The page has vm:100 where metrics have qemu/100.
function searchWords() {
  const words = search.value.toLowerCase().split(/\s+/).filter(Boolean);
  return words.map(word => word.replace(/^qemu\//, "vm:").replace(/^lxc\//, "ct:"));
}

// arrange shows one tab. A search on the overview shows each table with a match.
function arrange(page) {
  const words = searchWords();
  const tabs = [...page.querySelectorAll(".tab")];
  const current = tabs.find(tab => "#" + tab.id === location.hash) ?? tabs[0];
  const searchesAll = current === tabs[0] && words.length > 0;
  for (const tab of tabs) {
    const link = page.querySelector(`nav a[href="#${tab.id}"]`);
    if (tab === current) link.setAttribute("aria-current", "page");
    const matching = tab === tabs[0] ? 0 : arrangeTable(tab, words);
    const count = link.querySelector("small");
    if (count && matching !== Number(count.textContent)) count.prepend(matching + " of ");
    tab.hidden = searchesAll ? matching === 0 : tab !== current;
  }
  page.querySelector("#nothing").hidden = tabs.some(tab => !tab.hidden);
  page.querySelector("header").classList.toggle("short", tabs[0].hidden);
  for (const link of page.querySelectorAll("a[data-page]")) {
    const url = new URL("/", location.href);
    url.hostname = link.dataset.page;
    if (url.hostname === link.dataset.page.toLowerCase()) link.href = url;
  }
}

// update makes a node on the screen equal to another one, and keeps the nodes that it can.
function update(shown, next) {
  if (shown.isEqualNode(next)) return;
  if (shown.nodeName !== next.nodeName) return shown.replaceWith(next);
  if (shown.nodeType !== Node.ELEMENT_NODE) {
    shown.nodeValue = next.nodeValue;
    return;
  }
  for (const name of shown.getAttributeNames()) if (!next.hasAttribute(name)) shown.removeAttribute(name);
  for (const {name, value} of next.attributes) if (shown.getAttribute(name) !== value) shown.setAttribute(name, value);
  const have = [...shown.childNodes], want = [...next.childNodes];
  want.forEach((child, i) => have[i] ? update(have[i], child) : shown.append(child));
  for (const child of have.slice(want.length)) child.remove();
}

function draw() {
  const page = answer.cloneNode(true);
  arrange(page);
  for (const part of ["nav", "main"]) update(document.querySelector(part), page.querySelector(part));
  for (const menu of document.querySelectorAll("select")) {
    const chosen = choiceOf(menu.closest(".list").id).filters.get(menu.name) ?? "";
    if (menu.value !== chosen) menu.value = chosen;
  }
}

async function refresh() {
  try {
    const response = await fetch("/", {cache: "no-store", signal: AbortSignal.timeout(20000)});
    if (!response.ok) throw new Error(response.statusText);
    const page = new DOMParser().parseFromString(await response.text(), "text/html");
    if (!page.querySelector("main #overview")) throw new Error("not the status page");
    answer = page.body;
    answerTitle = page.title;
    draw();
    document.title = answerTitle;
    document.body.classList.remove("stale");
  } catch {
    document.title = "OUTDATED: " + answerTitle.replace(/^.*?: /, "");
    document.body.classList.add("stale");
  }
  setTimeout(refresh, refreshEvery);
}

document.addEventListener("click", event => {
  const target = event.target.closest("th, .more, summary, a[data-column]");
  if (!target) return;
  if (target.matches("a")) { // of the diagram: the browser opens its tab
    choiceOf(target.hash.slice(1)).filters = new Map([[target.dataset.column, target.textContent]]);
    return;
  }
  const choice = choiceOf(target.closest(".list").id);
  if (target.matches("summary")) {
    event.preventDefault();
    folds.set(target.parentNode.id, !target.parentNode.open);
  } else if (target.matches("th")) {
    choice.descending = choice.column === target.textContent && !choice.descending;
    choice.column = target.textContent;
  } else {
    choice.unfolded = true;
  }
  draw();
});
document.addEventListener("input", ({target}) => {
  if (target.matches("select")) choiceOf(target.closest(".list").id).filters.set(target.name, target.value);
  draw();
});
addEventListener("hashchange", () => {
  draw();
  scrollTo(0, 0);
});

search.hidden = false;
document.body.classList.add("scripted");
draw();
setTimeout(refresh, refreshEvery);
