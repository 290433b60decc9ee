// Shows the values under the pointer. The points of a line are seconds since the chart's start, and values.
"use strict";

// findSample returns the point of a line that is nearest to a time, unless the line has a gap there.
function findSample(line, seconds, reach) {
  let nearest = null;
  for (const [, x, value] of line.getAttribute("d").matchAll(/[ML]([\d.]+) ([\d.]+)/g)) {
    const distance = Math.abs(x - seconds);
    if (distance <= reach && !(nearest?.distance <= distance)) nearest = { distance, value };
  }
  return nearest;
}

function showValues({ target, clientX }) {
  const chart = target.closest?.(".chart"), tip = $("#tip"), cursor = $("#cursor");
  tip.hidden = cursor.hidden = !chart;
  if (!chart) return;
  const box = chart.getBoundingClientRect(), perPixel = chart.viewBox.baseVal.width / box.width;
  const seconds = (clientX - box.left) * perPixel, { from, zone } = chart.closest(".timeline").dataset;
  const clock = new Date(Number(from) + (seconds + Number(zone)) * 1000).toISOString().slice(11, 19);
  tip.replaceChildren(create("b", clock), ...[...chart.querySelectorAll(".line")].map((line) => {
    const sample = findSample(line, seconds, Math.max(2, 3 * perPixel));
    return create("div", `${line.dataset.node}: ${sample ? sample.value + chart.dataset.unit : "no data"}`);
  }));
  const left = clientX + 12 + tip.offsetWidth > root.clientWidth ? clientX - 12 - tip.offsetWidth : clientX + 12;
  const top = Math.min(box.top, innerHeight - tip.offsetHeight);
  Object.assign(tip.style, { left: Math.max(0, left) + "px", top: Math.max(0, top) + "px" });
  Object.assign(cursor.style, { left: clientX + "px", top: box.top + "px", height: box.height + "px" });
}

for (const type of ["pointermove", "pointerdown", "scroll"]) document.addEventListener(type, showValues);
