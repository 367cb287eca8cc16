"use strict";
// The page is drawn from two things: the last answer of the exporter, and what the reader has chosen. Each change arranges a copy of
// the answer, and then changes only what differs on the screen. So scroll positions, focus and selected text stay.

const refreshEvery = 10000;
const quickRefreshEvery = 3000; // while a migration runs, or the alerts, a card or another cluster are loading
const firstLoadingDelay = 700; // while the past is loading
let loadingRefreshes = 0; // in a row
const exporterPort = "9921";
const mostRows = 200; // before the fold of a table. A browser needs about a second to lay out 5,000 rows.
const search = document.getElementById("search");
const collator = new Intl.Collator("en", {numeric: true});
const choices = new Map(); // by the ID of a table
const folds = new Map(); // whether a fold is open, by its ID
const savedView = "quorate " + location.pathname + location.search; // the key in sessionStorage
// The page can be behind a proxy with a path. This URL also lacks the user and password of the address bar, which fetch() refuses.
const pageURL = location.origin + location.pathname.replace(/\/?$/, "/");
let refusesLogin = false; // the last refresh got the status 401
let answer = readAnswer(document.body.cloneNode(true), document.title);
let refreshing = new AbortController(); // ends the current series of refreshes

// readAnswer takes the rows out of the tables, so that a change copies only the rows that it shows.
function readAnswer(page, title) {
  const rows = new Map(); // by the ID of a table
  for (const list of page.querySelectorAll(".list")) {
    rows.set(list.id, [...list.querySelectorAll("tbody tr")].map(readRow));
    list.querySelector("tbody")?.replaceChildren();
  }
  return {page, title, rows};
}

function readRow(element) {
  const cells = [...element.cells].map(cell => ({text: cell.textContent, order: Number(cell.getAttribute("data-order") ?? NaN)}));
  const text = cells.map(cell => cell.text).join(" ").toLowerCase();
  const faulty = element.querySelector(".critical, .warning, .unknown") !== null;
  return {element, cells, text, faulty, lasts: element.querySelector("[data-lasts]") !== null};
}

function choiceOf(id) {
  if (!choices.has(id)) choices.set(id, {column: "", descending: false, filters: new Map(), isOfLink: false, unfolded: false});
  return choices.get(id);
}

// dropFilters removes the filters of some tables. isOfLink marks a filter that a click in the diagram has set.
function dropFilters(isMeant) {
  for (const [id, choice] of choices) {
    if (isMeant(choice, id)) Object.assign(choice, {filters: new Map(), isOfLink: false});
  }
}

// saveView keeps what the reader has chosen, for the way back from a runbook.
function saveView() {
  const tables = [...choices].map(([id, choice]) => [id, {...choice, filters: [...choice.filters]}]);
  sessionStorage.setItem(savedView, JSON.stringify({search: search.value, tables, folds: [...folds]}));
}

// restoreView does nothing on a new visit: a link in a message must show the whole page.
function restoreView() {
  if (!["back_forward", "reload"].includes(performance.getEntriesByType("navigation")[0]?.type)) return;
  try {
    const saved = JSON.parse(sessionStorage.getItem(savedView));
    for (const [id, choice] of saved.tables) choices.set(id, {...choice, filters: new Map(choice.filters)});
    for (const [id, isOpen] of saved.folds) folds.set(id, isOpen);
    search.value = saved.search;
  } catch {
    // Nothing was saved, or the browser allows no storage.
  }
}

// compareCells puts empty cells last in both directions.
function compareCells(a, b, descending) {
  if (!a.text || !b.text) return !a.text - !b.text;
  const order = (a.order - b.order) || collator.compare(a.text, b.text);
  return descending ? -order : order;
}

function sortRows(rows, heads, choice) {
  const column = heads.findIndex(head => head.textContent === choice.column);
  if (column < 0) return;
  heads[column].setAttribute("aria-sort", choice.descending ? "descending" : "ascending");
  rows.sort((a, b) => compareCells(a.cells[column], b.cells[column], choice.descending));
}

// addFilters adds a menu for each column that has one, or that a link of the diagram has filtered.
function addFilters(list, heads, rows, choice) {
  heads.forEach((head, column) => {
    const name = head.textContent, chosen = choice.filters.get(name) ?? "";
    if (!chosen && !head.hasAttribute("data-filter")) return;
    const values = new Set([chosen, ...rows.map(row => row.cells[column].text)]);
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

function matches(row, words, wanted) {
  return words.every(word => word.test(row.text)) && wanted.every((value, i) => !value || value === row.cells[i].text);
}

// rowLimit returns the number of rows before the fold.
function rowLimit(list, words, choice) {
  if (choice.unfolded) return Infinity;
  if (words.length) return mostRows;
  return Number(list.dataset.shown) || mostRows;
}

// arrangeTable sorts, filters and folds a table. It returns the number of rows that match. A hidden table is only counted.
function arrangeTable(list, words, visible) {
  const choice = choiceOf(list.id), heads = [...list.querySelectorAll("th")];
  const rows = answer.rows.get(list.id);
  const wanted = heads.map(head => choice.filters.get(head.textContent));
  const matching = rows.filter(row => matches(row, words, wanted));
  if (!visible) return matching.length;
  addFilters(list, heads, rows, choice);
  sortRows(matching, heads, choice);
  const limit = rowLimit(list, words, choice);
  const listsThePast = Number(list.dataset.shown) > 0; // its faults are over, unless they last
  const shown = matching.filter((row, i) => i < limit || row.lasts || (row.faulty && !listsThePast));
  const body = list.querySelector("tbody");
  for (const row of shown) {
    const copy = body.appendChild(row.element.cloneNode(true));
    heads.forEach((head, i) => copy.cells[i].setAttribute("data-label", head.textContent));
    for (const fold of copy.querySelectorAll("details")) fold.open = folds.get(fold.id) ?? (fold.open || row.lasts || words.length > 0);
  }
  for (const head of heads) {
    const button = document.createElement("button");
    button.textContent = head.textContent;
    head.replaceChildren(button);
  }
  const more = list.querySelector(".more");
  const folded = matching.length - shown.length;
  more.hidden = folded === 0;
  more.textContent = `Show ${folded} more`;
  if (rows.length && !matching.length) list.querySelector(".note").append(" No row matches.");
  return matching.length;
}

// searchWords returns a pattern for each word of the search. The page has vm:100 where metrics have qemu/100.
function searchWords() {
  const words = search.value.toLowerCase().split(/\s+/).filter(Boolean);
  return words.map(word => patternOf(word.replace(/^qemu\//, "vm:").replace(/^lxc\//, "ct:")));
}

// patternOf lets pve1 find pve10 only if no row has pve1 itself.
function patternOf(word) {
  const escaped = word.replace(/\W/g, "\\$&"), whole = new RegExp(escaped + "(?!\\d)");
  const isWhole = /\d$/.test(word) && [...answer.rows.values()].some(rows => rows.some(row => whole.test(row.text)));
  return isWhole ? whole : new RegExp(escaped);
}

// arrangeTabs shows one tab. A search on the overview shows each table with a match, but not the forecast, which names each guest.
function arrangeTabs(page, words) {
  const tabs = [...page.querySelectorAll(".tab")];
  const current = tabs.find(tab => "#" + tab.id === location.hash) ?? tabs[0];
  const searchesAll = current === tabs[0] && words.length > 0;
  for (const tab of tabs) {
    const link = page.querySelector(`nav a[href="#${tab.id}"]`);
    if (tab === current) link.setAttribute("aria-current", "page");
    const matching = tab === tabs[0] ? 0 : arrangeTable(tab, words, searchesAll || tab === current);
    const count = link.querySelector("small");
    if (count && matching !== Number(count.textContent)) count.prepend(matching + " of ");
    const isFiltered = tab !== tabs[0] && [...choiceOf(tab.id).filters.values()].some(Boolean); // its menu must stay visible
    const isFound = tab.id !== "what-if" && (matching > 0 || isFiltered);
    tab.hidden = searchesAll ? !isFound : tab !== current;
  }
  page.querySelector("#nothing").hidden = tabs.some(tab => !tab.hidden);
  page.querySelector("header").classList.toggle("short", tabs[0].hidden);
}

// arrange prepares the status page, or the page of one subject, which has no tabs of its own.
function arrange(page) {
  const words = searchWords();
  if (page.querySelector(".subject")) {
    for (const list of page.querySelectorAll(".list")) arrangeTable(list, words, true);
    page.querySelector("header").classList.add("short");
  } else {
    arrangeTabs(page, words);
  }
  for (const fold of page.querySelectorAll("details:not(td *)")) fold.open = folds.get(fold.id) ?? fold.open;
  arrangeHeader(page);
  linkNames(page.querySelector("main"));
  addLinks(page);
}

// linkNames links each guest and node that a text names to its page. It also lets the name of an alert break between its words.
function linkNames(main) {
  const nodes = main.dataset.nodes.split(" ").filter(Boolean).map(name => name.replace(/\W/g, "\\$&"));
  const guest = /(?<guest>(?:vm|ct):\d+)(?: \([^()]*\))?/.source, alert = /(?<alert>(?:[A-Z]+[a-z]+){3,})/.source;
  const names = new RegExp(`(?<![\\w./-])(?:${guest}|(?<node>${nodes.join("|") || "(?!)"})(?![\\w-]|\\.\\w)|${alert})`, "g");
  const walker = document.createTreeWalker(main, NodeFilter.SHOW_TEXT), texts = [];
  while (walker.nextNode()) texts.push(walker.currentNode);

  for (const text of texts) {
    if (text.parentNode.closest("code, pre, style, option, button, svg, .hint")) continue;
    const mayLink = !text.parentNode.closest("a, h1, h2, h3");
    const parts = [];
    let end = 0;
    for (const {0: name, index, groups} of text.data.matchAll(names)) {
      if (!groups.alert && !mayLink) continue;
      parts.push(text.data.slice(end, index));
      end = index + name.length;
      if (groups.alert) {
        parts.push(...name.split(/(?<=[a-z])(?=[A-Z])/).flatMap(word => [document.createElement("wbr"), word]).slice(1));
      } else {
        const link = Object.assign(document.createElement("a"), {className: "name", textContent: name});
        link.setAttribute("href", groups.guest ? "?guest=" + groups.guest : "?node=" + encodeURIComponent(name));
        parts.push(link);
      }
    }
    if (parts.length) text.replaceWith(...parts, text.data.slice(end));
  }
}

// arrangeHeader folds similar problems. It also replaces the verdict if the exporter does not answer: its node may be the one that failed.
function arrangeHeader(page) {
  for (const line of page.querySelectorAll("header li[data-fold]")) {
    const isOpen = folds.get(line.dataset.fold) ?? false;
    if (line.dataset.summary) {
      const summary = line.cloneNode(false), button = summary.appendChild(document.createElement("button"));
      button.textContent = line.dataset.summary;
      button.setAttribute("aria-expanded", isOpen);
      line.before(summary);
    }
    line.hidden = !isOpen;
  }
  if (document.body.classList.contains("stale")) page.querySelector("h1").textContent = page.querySelector("#old").dataset.headline;
  if (refusesLogin) page.querySelector("#old").textContent = "The exporter refuses the login. The values below are outdated. Reload the page to log in again.";
}

// withHost returns a URL with another host, or null if the name is not that of a host.
function withHost(base, name) {
  const url = new URL("/", base);
  url.hostname = name;
  return url.hostname === name.toLowerCase() ? url : null;
}

// interfaceURL returns the address of Proxmox VE on the node of this page. The browser may not be able to resolve the node's name, so
// that is used only if the page comes through a proxy or a tunnel. An exporter that is not on a node has the address that it reads.
function interfaceURL({interface: node, address}) {
  if (address) return new URL("https://" + address);
  const isDirect = location.port === exporterPort && !["localhost", "127.0.0.1", "[::1]"].includes(location.hostname);
  return node ? withHost("https://node:8006", isDirect ? location.hostname : node) : null;
}

// addLinks completes the links to the exporter's own pages, to the pages of other nodes and into Proxmox VE.
function addLinks(page) {
  for (const link of page.querySelectorAll('a[href^="/"]')) link.href = pageURL + link.getAttribute("href").slice(1);
  for (const link of page.querySelectorAll("a[data-page]")) {
    const url = withHost(location.href, link.dataset.page);
    if (url) link.href = url;
  }
  const pve = interfaceURL(page.querySelector("main").dataset);
  if (!pve) return;
  for (const link of page.querySelectorAll("a[data-pve]")) {
    pve.hash = link.dataset.pve;
    Object.assign(link, {href: pve, target: "_blank", rel: "noreferrer", title: "Open in Proxmox VE"});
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
  const page = answer.page.cloneNode(true);
  arrange(page);
  for (const part of ["#old", "nav", "main", "footer"]) update(document.querySelector(part), page.querySelector(part));
  for (const menu of document.querySelectorAll("select")) {
    const chosen = choiceOf(menu.closest(".list").id).filters.get(menu.name) ?? "";
    if (menu.value !== chosen) menu.value = chosen;
  }
}

// replaceVerdict puts a word in the place of "healthy" or "NOT HEALTHY" in the title.
function replaceVerdict(word) {
  document.title = answer.title.replace(/^.*?: /, word + ": ");
}

// refreshDelay grows while the past is loading. More guests make that take longer, and make each refresh dearer. With a fixed delay,
// the cost would grow with their square.
function refreshDelay() {
  const usual = document.querySelector(".migration progress, .card.loading, #sites .loading, header[data-loading]") ? quickRefreshEvery : refreshEvery;
  if (document.querySelector("#overview [data-loading]")) return Math.min(firstLoadingDelay * 1.5 ** loadingRefreshes++, usual);
  loadingRefreshes = 0;
  return usual;
}

// refresh reads the page again and again, until the signal ends that. A response that arrives after the signal only replaces
// outdated values, and stays marked as outdated: a wall display can change its tab sooner than the exporter answers.
async function refresh(signal) {
  if (signal.aborted) return;
  let response;
  try {
    response = await fetch(pageURL + location.search, {cache: "no-store", signal: AbortSignal.timeout(20000)});
    if (!response.ok) throw new Error(response.statusText);
    const page = new DOMParser().parseFromString(await response.text(), "text/html");
    if (signal.aborted && !document.body.classList.contains("paused")) return;
    if (!page.querySelector("main #overview")) throw new Error("not the status page");
    answer = readAnswer(page.body, page.title);
    refusesLogin = false;
    if (!signal.aborted) document.body.classList.remove("stale");
    draw();
    if (signal.aborted) return;
    document.title = answer.title;
  } catch {
    if (signal.aborted) return;
    refusesLogin = response?.status === 401;
    replaceVerdict("OUTDATED");
    document.body.classList.add("stale");
    draw();
  }
  document.body.classList.remove("paused");
  setTimeout(refresh, refreshDelay(), signal);
}

// restart marks the values as outdated, and refreshes them if the page is visible. A hidden page sends no requests. It is marked
// when it becomes hidden, because a browser can show it again before any script runs.
function restart() {
  refreshing.abort();
  refreshing = new AbortController();
  replaceVerdict("paused");
  document.body.classList.add("paused");
  if (!document.hidden) refresh(refreshing.signal);
}

// restartAfterSleep watches the clock, because a page can stay visible while its computer is suspended.
function restartAfterSleep() {
  let last = Date.now();
  setInterval(() => {
    if (Date.now() - last > refreshEvery) restart();
    last = Date.now();
  }, 1000);
}

document.addEventListener("visibilitychange", restart);
document.addEventListener("click", event => {
  const target = event.target.closest("th, .more, summary, a[data-column], header li button");
  if (!target || event.target.closest("a.name")) return;
  if (target.matches("a")) { // of the diagram: the browser opens its tab
    Object.assign(choiceOf(target.hash.slice(1)), {filters: new Map([[target.dataset.column, target.textContent]]), isOfLink: true});
    return;
  }
  if (target.matches("header li button")) {
    const id = target.parentNode.dataset.fold;
    folds.set(id, !folds.get(id));
    return draw();
  }
  if (target.matches("summary")) {
    event.preventDefault();
    folds.set(target.parentNode.id, !target.parentNode.open);
    return draw();
  }
  const choice = choiceOf(target.closest(".list").id);
  if (target.matches("th")) {
    choice.descending = choice.column === target.textContent ? !choice.descending : target.hasAttribute("data-descending");
    choice.column = target.textContent;
  } else {
    choice.unfolded = true;
  }
  draw();
});
document.addEventListener("input", ({target}) => {
  if (target.closest("#silence-form")) return;
  if (target.matches("select")) {
    const choice = choiceOf(target.closest(".list").id);
    choice.filters.set(target.name, target.value);
    choice.isOfLink = false;
  }
  if (target === search) {
    // A search keeps only the filters that the reader has chosen on this tab.
    dropFilters((choice, id) => choice.isOfLink || "#" + id !== location.hash);
    for (const choice of choices.values()) choice.unfolded = false;
  }
  draw();
});
addEventListener("pagehide", saveView);
addEventListener("hashchange", () => {
  dropFilters((choice, id) => choice.isOfLink && "#" + id !== location.hash);
  draw();
  scrollTo(0, 0);
});

search.hidden = document.querySelector(".subject") && !document.querySelector(".list");
document.body.classList.add("scripted");
restoreView();
draw();
setTimeout(refresh, refreshDelay(), refreshing.signal);
restartAfterSleep();
if (document.hidden) restart();
