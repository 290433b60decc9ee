// Keeps a page current, and offers the other nodes when this one is gone. Text from the cluster is only ever set as textContent.
"use strict";
const $ = (selector) => document.querySelector(selector);
const root = document.documentElement;
if (localStorage.theme) root.dataset.theme = localStorage.theme;

const create = (tag, textContent, more) => Object.assign(document.createElement(tag), { textContent }, more);

// Refusal is an error that the node has reported, unlike a lost connection.
class Refusal extends Error {}

async function post(path, body) {
  const response = await fetch(path, { method: "POST", headers: { "Content-Type": "application/json" }, body: JSON.stringify(body) });
  const reply = await response.json();
  if (!response.ok) throw new Refusal(reply.error.message);
  return reply;
}

// morph updates a tree in place, so that focus, scrolling, open details and edits survive a refresh.
function morph(old, next) {
  if (old.isEqualNode(next)) return;
  if (old.nodeName !== next.nodeName || old.nodeType !== Node.ELEMENT_NODE) return old.replaceWith(next);
  if (old.matches("[data-keep]") && next.matches("[data-keep]")) return;
  for (const name of old.getAttributeNames()) if (name !== "open" && !next.hasAttribute(name)) old.removeAttribute(name);
  for (const { name, value } of next.attributes) if (old.getAttribute(name) !== value) old.setAttribute(name, value);
  const before = [...old.childNodes], after = [...next.childNodes];
  after.forEach((child, i) => (before[i] ? morph(before[i], child) : old.append(child)));
  before.slice(after.length).forEach((child) => child.remove());
}

// markLostNodes applies the membership of the last event, which is ahead of any page that the server renders.
let members;
function markLostNodes() {
  for (const card of members ? document.querySelectorAll(".node[data-member]") : []) {
    if (members.includes(card.dataset.member) || card.dataset.state === "lost") continue;
    card.dataset.state = "lost";
    card.className = "card node bad";
    Object.assign(card.querySelector(".row > .badge"), { className: "badge bad", textContent: "lost" });
  }
}

let loading = null, again = false, refreshed = Date.now();
async function refresh() {
  if (loading) return void (again = true);
  loading = new AbortController();
  try {
    const response = await fetch(location.href, { signal: loading.signal });
    const text = await response.text();
    if ($("#file")?.value === $("#file")?.defaultValue) { // an error or login page must not replace unsaved edits
      if (response.status === 401) return location.reload();
      const next = new DOMParser().parseFromString(text, "text/html");
      morph($("main"), next.querySelector("main"));
      const peers = next.querySelector(".peers");
      for (const old of peers ? document.querySelectorAll(".peers") : []) morph(old, peers.cloneNode(true));
      markLostNodes();
    }
  } catch { /* the watchdog of follow() reports a node that does not answer */ }
  loading = null;
  refreshed = Date.now();
  if (again) { again = false; refresh(); }
}

function showStale(text) {
  $("#stale").hidden = !text;
  $("#stale-text").textContent = text || "";
  Object.assign($("#live"), { className: text ? "badge bad" : "badge good", textContent: text ? "stale" : "live" });
}

function follow() {
  let events, last = {}, heard = Date.now(), opened = 0, shown = 0;
  const connect = () => {
    events?.close();
    opened = Date.now();
    events = new EventSource("/api/v1/events");
    events.onerror = refresh;
    events.onmessage = ({ data }) => {
      const pulse = JSON.parse(data);
      heard = Date.now();
      showStale(pulse.stale);
      members = pulse.members?.split(" ");
      markLostNodes();
      if (pulse.view !== last.view) loading?.abort(); // that request may wait for a lost node
      if (pulse.change !== last.change || pulse.settled !== last.settled || heard - refreshed > 4000) refresh();
      last = pulse;
    };
  };
  connect();
  setInterval(() => {
    if (document.hidden || Date.now() - heard < 6000 || Date.now() - shown < 1000) return;
    showStale(`This node has not answered since ${new Date(heard).toLocaleTimeString()}.`);
    $("#elsewhere").hidden = false; // an open dialog covers the banner
    if ($(".health")) {
      $(".health").textContent = "unknown";
      $(".hero").classList.replace("good", "warn");
    }
    if (Date.now() - opened <= 5000) return;
    loading?.abort(); // a floating address may lead to another node by now
    connect();
  }, 500);
  document.addEventListener("visibilitychange", () => {
    shown = Date.now(); // a tab that was hidden has heard nothing, although its node is up
    document.hidden ? events.close() : connect();
  });
}

// continueOn opens this page on another node. The ticket joins the link only now, so that a copied link has none.
function continueOn(event) {
  const link = event.target.closest(".peers a");
  if (!link?.dataset.ticket) return;
  event.preventDefault();
  const query = new URLSearchParams({ page: location.pathname + location.search });
  location.assign(`${link.origin}/login?${query}#${link.dataset.ticket}`);
}

if (!$("#login-error")) {
  document.addEventListener("click", continueOn);
  const section = "/" + location.pathname.split("/")[1];
  for (const link of document.querySelectorAll("header nav a")) if (link.pathname === section) link.ariaCurrent = "page";
  $("#theme").onclick = () => {
    const dark = root.dataset.theme ? root.dataset.theme === "dark" : matchMedia("(prefers-color-scheme: dark)").matches;
    localStorage.theme = root.dataset.theme = dark ? "light" : "dark";
  };
  $("#logout")?.addEventListener("click", () => post("/api/v1/logout", {}).finally(() => location.replace("/login")));
  if ("live" in document.body.dataset) follow();
}
