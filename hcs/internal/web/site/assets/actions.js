// Shows the plan of an action, asks, and runs it. Text from the cluster is only ever set as textContent.
"use strict";

// turn changes with each use of the dialog, so that a late reply does not end up in the next one.
let turn = 0;

function openDialog(title) {
  turn++;
  $("#dialog-title").textContent = title;
  $("dialog").onclose = null;
  clearDialog("");
  if (!$("dialog").open) $("dialog").showModal();
}

function clearDialog(text) {
  $("#run").hidden = $("#elsewhere").hidden = true;
  $("#dialog-body").textContent = text;
}

function offer(label, onclick, disabled = false) {
  Object.assign($("#run"), { hidden: false, textContent: label, onclick, disabled });
}

function show(title, tag, lines) {
  if (lines?.length) $("#dialog-body").append(create("h3", title), ...lines.map((line) => create(tag, line)));
}

// request returns the reply, or null if it has failed or the dialog has moved on.
async function request(path, action) {
  const asked = turn, reply = await post(path, action).catch((error) => error);
  if (asked !== turn) return null;
  clearDialog("");
  if (!(reply instanceof Error)) return reply;
  if (reply instanceof Refusal) {
    show("Failed", "pre", [reply.message]);
  } else {
    const outcome = path.endsWith("/actions") ? " The action may have run: check before you repeat it." : "";
    show("No answer", "p", ["The connection to this node was lost." + outcome]);
    $("#elsewhere").hidden = false;
  }
  return null;
}

function describeChange({ op, kind, id, settings }) {
  const lines = (settings || []).map((s) => `  ${s.key}: ${s.old ? s.old + " → " : ""}${s.new || "(unset)"}`);
  return [`${op} ${kind} ${id || ""}`, ...lines].join("\n");
}

function showInterruption(plan) {
  if (!plan.interruption) return;
  $("#dialog-body").append(create("p", plan.interruption, { className: "interruption" }));
  $("#elsewhere").hidden = false;
}

async function showPlan(action) {
  clearDialog("Planning…");
  const plan = await request("/api/v1/plan", action);
  if (!plan) return;
  showInterruption(plan);
  const nothing = plan.pending?.length ? "Nothing new is started or stopped." : "Nothing is started or stopped.";
  show("What the cluster would do", "p", plan.steps.length ? plan.steps : [nothing]);
  show("Already pending", "p", plan.pending);
  show("Warnings", "p", plan.warnings);
  show("Changes", "pre", plan.changes.map(describeChange));
  show("Equivalent command", "pre", [plan.command]);
  if (plan.attestation) {
    const box = create("input", "", { type: "checkbox", onchange: () => ($("#run").disabled = !box.checked) });
    $("#dialog-body").appendChild(create("label", "", { className: "attestation" })).append(box, plan.attestation);
  }
  offer("Run", () => run(action, plan), Boolean(plan.attestation));
}

async function run(action, plan) {
  clearDialog("Running… It continues if you close this.");
  showInterruption(plan);
  const result = await request("/api/v1/actions", { ...action, plan: plan.digest });
  if (!result) return;
  show("Done", "pre", [result.output || result.command]);
  if (action.verb === "apply") $("dialog").onclose = () => location.reload(); // the editor needs the new base
  refresh();
}

// editDevice sends only what was changed, so that a secret stays unless a new one is typed.
function editDevice(id, params) {
  openDialog("Parameters of " + id);
  const form = $("#dialog-body").appendChild(create("div", "", { className: "fields" }));
  const addField = (label, properties) =>
    form.appendChild(create("label", label)).appendChild(create("input", "", { spellcheck: false, ...properties }));
  const fields = params.map(({ key: name, value }) => addField(name, value === "(secret)"
    ? { name, type: "password", placeholder: "unchanged", autocomplete: "new-password" }
    : { name, defaultValue: value, placeholder: "removed" }));
  const extra = addField("Another parameter", { placeholder: "NAME=VALUE", autocomplete: "off" });
  const hint = form.appendChild(create("p", "", { className: "problem" }));
  offer("Plan", () => {
    const settings = fields.filter((f) => f.value !== f.defaultValue).map((f) => `${f.name}=${f.value}`);
    const added = extra.value.trim();
    if (added && !/^[\w.-]+=/.test(added)) return (hint.textContent = "Invalid parameter: use NAME=VALUE.");
    if (added) settings.push(added);
    if (!settings.length) return (hint.textContent = "Nothing is changed.");
    showPlan({ verb: "command", args: ["stonith", "update", id, ...settings] });
  });
  form.onkeydown = (event) => {
    if (event.key !== "Enter") return;
    event.preventDefault(); // or the key also presses the button that has the focus next
    $("#run").click();
  };
}

document.addEventListener("click", ({ target }) => {
  if (!target.matches("button[data-verb], button[data-args], button[data-edit]")) return;
  const { verb, args, edit, params, resource, node, revision } = { ...target.parentElement.dataset, ...target.dataset };
  if (edit) return editDevice(edit, JSON.parse(params));
  const action = args ? { verb: "command", args: JSON.parse(args) } : { verb, resource, node, revision };
  if (verb === "move") action.node = $("#target").value;
  if (verb === "apply") Object.assign(action, { text: $("#file").value, base: $("#file").dataset.base });
  openDialog([target.textContent, action.resource || action.node || revision].filter(Boolean).join(": "));
  showPlan(action);
});
$("#cancel").onclick = () => $("dialog").close();
