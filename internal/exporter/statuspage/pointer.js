
// The values of a chart under the mouse or a finger. They are outside of <main>, so a refresh leaves them alone.
const readout = document.body.appendChild(Object.assign(document.createElement("div"), {id: "readout", hidden: true}));
const cursor = document.body.appendChild(Object.assign(document.createElement("div"), {id: "cursor", hidden: true}));

function hideValues() {
  readout.hidden = cursor.hidden = true;
}

function addText(parent, tag, text, className = "") {
  return parent.appendChild(Object.assign(document.createElement(tag), {textContent: text, className}));
}

// pointAt returns the step of a chart that is nearest to a position on the screen.
function pointAt(plot, clientX) {
  const {points, zoom} = plot.closest("[data-points]").dataset;
  const all = JSON.parse(points), box = plot.getBoundingClientRect();
  const distance = point => Math.abs(box.left + box.width * point.x / 100 - clientX);
  const index = all.reduce((best, point, i) => distance(point) < distance(all[best]) ? i : best, 0);
  return {...all[index], index, link: zoom + all[index].unix};
}

function showValues(plot, event) {
  const point = pointAt(plot, event.clientX), box = plot.getBoundingClientRect();
  readout.replaceChildren();
  addText(readout, "b", point.time);
  for (const line of plot.querySelectorAll("g")) {
    const row = addText(readout, "div", "", "legend");
    addText(row, "span", line.dataset.name, line.getAttribute("class"));
    addText(row, "b", line.dataset.values.split("|")[point.index] || "no data");
  }
  for (const mark of point.marks ?? []) addText(readout, "small", mark);
  if (event.pointerType !== "mouse") addText(readout, "a", "Show these hours").href = point.link;

  const x = box.left + box.width * point.x / 100;
  readout.hidden = cursor.hidden = false;
  Object.assign(cursor.style, {left: scrollX + x + "px", top: scrollY + box.top + "px", height: box.height + "px"});
  // Above the chart, where no finger hides it.
  const left = Math.max(4, Math.min(x - readout.offsetWidth / 2, document.documentElement.clientWidth - readout.offsetWidth - 4));
  const above = box.top - readout.offsetHeight - 8;
  Object.assign(readout.style, {left: scrollX + left + "px", top: scrollY + (above > 0 ? above : box.bottom + 8) + "px"});
}

for (const name of ["pointermove", "pointerdown"]) {
  document.addEventListener(name, event => {
    const plot = event.target.closest(".plot");
    if (plot) showValues(plot, event);
    else if (event.pointerType === "mouse" || !readout.contains(event.target)) hideValues();
    if (plot && name === "pointerdown") plot.isClicked = event.pointerType === "mouse";
  });
}
document.addEventListener("click", event => {
  const plot = event.target.closest(".plot");
  if (plot?.isClicked) location.href = pointAt(plot, event.clientX).link;
});
addEventListener("hashchange", hideValues);
addEventListener("resize", hideValues);
