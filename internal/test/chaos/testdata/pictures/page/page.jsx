// Shows window.page, which draw.mjs has filled with the panels and their data.
import { applyNullInsertThreshold, dateTime, getFieldDisplayValues, ThemeContext } from '@grafana/data';
import { BigValue, GlobalStyles, PanelChrome, Table, TimeSeries } from '@grafana/ui';
import { createRoot } from 'react-dom/client';

import { context, framesOf, theme } from './frames.js';
import { clock, Timeline } from './timeline.jsx';

function Tile({ panel: { fieldConfig, options }, frames, width, height }) {
  const values = getFieldDisplayValues({ ...context, data: frames, fieldConfig, reduceOptions: options.reduceOptions });
  return (
    <div style={{ display: 'flex' }}>
      {values.map(({ display }) => <BigValue {...options} theme={theme} value={display} width={width / values.length} height={height} />)}
    </div>
  );
}

function Graph({ page, panel, frames, width, height }) {
  const raw = { from: dateTime(1000 * page.range.from), to: dateTime(1000 * page.range.to) };
  const withGaps = frames.map((frame) => applyNullInsertThreshold({ frame }));
  const legend = { calcs: [], ...panel.options.legend };
  return <TimeSeries frames={withGaps} timeRange={{ ...raw, raw }} timeZone="utc" width={width} height={height} legend={legend} />;
}

function SortedTable({ panel: { options }, frames, width, height }) {
  return <Table data={frames[0]} width={width} height={height} cellHeight={options.cellHeight} initialSortBy={options.sortBy} />;
}

function NoData({ panel, height }) {
  const style = { height, display: 'grid', placeItems: 'center', fontSize: 18, color: theme.colors.text.secondary };
  return <div style={style}>{panel.fieldConfig.defaults.noValue}</div>;
}

const bodies = { stat: Tile, timeseries: Graph, table: SortedTable, 'state-timeline': Timeline };

function Panel({ page, panel, frames }) {
  if (panel.type === 'row') {
    return <h5 style={{ paddingTop: 5 }}>{panel.collapsed ? '▸' : '▾'} {panel.title}</h5>;
  }

  const Body = frames.length > 0 || panel.type === 'stat' ? bodies[panel.type] : NoData;
  const padding = ['stat', 'table'].includes(panel.type) ? 'none' : 'md';
  return (
    <PanelChrome title={panel.title} width={panel.box.width} height={panel.box.height} padding={padding}>
      {(width, height) => <Body page={page} panel={panel} frames={frames} width={width} height={height} />}
    </PanelChrome>
  );
}

async function show(page) {
  Date.now = () => 1000 * page.range.to; // for texts such as "2 minutes ago"
  const frames = await Promise.all(page.panels.map(framesOf));

  createRoot(document.getElementById('root')).render(
    <ThemeContext.Provider value={theme}>
      <GlobalStyles />
      <h5 style={{ position: 'absolute', left: 8, top: 10 }}>{page.title}, {clock(page.range.from)} to {clock(page.range.to)}</h5>
      {page.panels.map((panel, i) => (
        <div style={{ position: 'absolute', ...panel.box }}>
          <Panel page={page} panel={panel} frames={frames[i]} />
        </div>
      ))}
    </ThemeContext.Provider>,
  );
}

show(window.page);
