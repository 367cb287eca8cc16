// Places the rows and panels of a dashboard as Grafana's grid does. Sizes are in pixels.
const columns = 24;
const lineHeight = 38;
const gap = 8;
const headerHeight = 40;
const narrowestGrid = 769; // on a narrower screen, each panel has the whole width

// rowsOf returns each row with its visible panels. In the JSON, only a collapsed row contains its panels.
function rowsOf(panels, open) {
  const rows = [];
  for (const panel of panels) {
    if (panel.type === 'row') {
      rows.push({ ...panel, collapsed: panel.collapsed && !open, panels: open ? [...(panel.panels ?? [])] : [] });
    } else {
      rows.at(-1).panels.push(panel);
    }
  }
  return rows;
}

// repeated returns a copy of a repeated row for each cluster. For an empty menu, Grafana makes one copy with an empty value.
function repeated(row, clusters) {
  if (!row.repeat) {
    return [row];
  }
  return (clusters.length > 0 ? clusters : ['']).map((cluster) => ({ ...row, cluster }));
}

// layOut returns the rows and panels, each with its box, and the height of the page. As in Grafana, a panel keeps its column, and moves up
// until it touches another one.
export function layOut(all, clusters, { width, lines, crop, open }) {
  const columnWidth = (width - gap) / columns;
  const bottoms = new Array(columns).fill(0);
  const panels = [];

  for (const row of rowsOf(all, open).flatMap((r) => repeated(r, clusters))) {
    const inOrder = row.panels.toSorted((a, b) => a.gridPos.y - b.gridPos.y || a.gridPos.x - b.gridPos.x);
    for (const panel of [row, ...inOrder]) {
      const { x, w, h } = width < narrowestGrid ? { ...panel.gridPos, x: 0, w: columns } : panel.gridPos;
      const y = Math.max(...bottoms.slice(x, x + w));
      bottoms.fill(y + h, x, x + w);

      const box = { left: gap + x * columnWidth, top: headerHeight + y * lineHeight, width: w * columnWidth - gap, height: h * lineHeight - gap };
      if (crop ? y < lines : y + h <= lines) {
        panels.push({ ...panel, box, cluster: row.cluster });
      }
    }
  }
  return { panels, height: headerHeight + Math.min(Math.max(...bottoms), lines) * lineHeight };
}
