// Redeems the link or ticket in the fragment, which reaches neither a log nor a Referer header.
"use strict";

// isReachable is false for a node that is down, and for one whose certificate the browser does not trust.
function isReachable(peer) {
  return new Promise((resolve) => {
    Object.assign(new Image(), { onload: () => resolve(true), onerror: () => resolve(false) }).src =
      peer.url + "/assets/logo.svg";
    setTimeout(() => resolve(false), 1500);
  });
}

// planTour lists the nodes that a new session visits, ending with this one. Browsers accept a cookie only from the
// site that they show, and with its own cookie a node stays usable when no page of another one is open.
async function planTour({ node, url, peers = [] }) {
  if (!url || new URL(url).origin !== location.origin) return []; // behind a tunnel or a proxy, no way leads back
  const reachable = await Promise.all(peers.map((peer) => !peer.unreached && isReachable(peer)));
  const others = peers.filter((_, i) => reachable[i]).map((peer) => peer.node);
  return others.length ? [...others, node] : [];
}

async function logIn() {
  const secret = location.hash.slice(1), query = new URLSearchParams(location.search);
  if (!secret || location.pathname !== "/login") return;
  history.replaceState(null, "", "/login");
  try {
    const reply = await post("/login", { secret });
    const [next, ...rest] = secret.includes(".") ? query.getAll("tour") : await planTour(reply);
    const peer = reply.peers?.find(({ node }) => node === next);
    if (peer) {
      const tour = new URLSearchParams(rest.map((node) => ["tour", node]));
      return location.replace(`${peer.url}/login?${tour}#${peer.ticket}`);
    }
    const page = new URL(query.get("page") || "/", location.origin);
    location.replace(page.origin === location.origin ? page : "/");
  } catch (error) {
    $("#login-error").textContent = error.message;
  }
}

logIn();
addEventListener("hashchange", logIn);
