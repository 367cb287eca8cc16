// Shows window.page, which draw.mjs has filled with the panels and their data.
import { applyNullInsertThreshold, dateTime, getFieldDisplayValues, ThemeContext } from '@grafana/data';
import { BigValue, GlobalStyles, PanelChrome, Table, TimeSeries } from '@grafana/ui';
import { createRoot } from 'react-dom/client';

import { context, framesOf, theme } from './frames.js';
import { clock, Timeline } from './timeline.jsx';

const hasRows = (frame) => frame.length > 0;
const hasFields = (frame) => frame.fields.length > 0;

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
  const withGaps = frames.filter(hasRows).map((frame) => applyNullInsertThreshold({ frame }));
  const legend = { calcs: [], ...panel.options.legend };
  return <TimeSeries frames={withGaps} timeRange={{ ...raw, raw }} timeZone="utc" width={width} height={height} legend={legend} />;
}

function SortedTable({ panel: { options, fieldConfig }, frames, width, height }) {
  const { cellHeight, sortBy } = options;
  return <Table data={frames[0]} fieldConfig={fieldConfig} width={width} height={height} cellHeight={cellHeight} initialSortBy={sortBy} />;
}

function Message({ text, height }) {
  const style = { height, display: 'grid', placeItems: 'center', fontSize: 18, color: theme.colors.text.secondary };
  return <div style={style}>{text}</div>;
}

const NoData = ({ panel, height }) => <Message text={panel.fieldConfig.defaults.noValue} height={height} />;
const NoTimeField = ({ height }) => <Message text="Data does not have a time field" height={height} />;

// bodyOf follows Grafana's panels, which differ in what they do with empty frames.
function bodyOf(type, frames) {
  switch (type) {
    case 'stat':
      return Tile;
    case 'timeseries':
      return frames.some(hasRows) ? Graph : NoData;
    case 'table':
      return frames.some(hasFields) ? SortedTable : NoData;
  }

  if (frames.length === 0) {
    return NoData;
  }
  return frames.some(hasFields) ? Timeline : NoTimeField;
}

function Panel({ page, panel, frames }) {
  if (panel.type === 'row') {
    return <h5 style={{ paddingTop: 5 }}>{panel.collapsed ? '▸' : '▾'} {panel.title}</h5>;
  }

  const Body = bodyOf(panel.type, frames);
  const padding = ['stat', 'table'].includes(panel.type) ? 'none' : 'md';
  return (
    <PanelChrome title={panel.title} width={panel.box.width} height={panel.box.height} padding={padding}>
      {(width, height) => <Body page={page} panel={panel} frames={frames} width={width} height={height} />}
    </PanelChrome>
  );
}

// reportCutTexts logs each title and each text of a table that is wider than its box. draw.mjs reads that log.
function reportCutTexts() {
  for (const box of document.querySelectorAll('h2, [role=cell], [role=columnheader] button')) {
    const texts = document.createTreeWalker(box, NodeFilter.SHOW_TEXT);
    const { left, right } = box.getBoundingClientRect();
    while (texts.nextNode()) {
      const range = document.createRange();
      range.selectNode(texts.currentNode);
      const text = range.getBoundingClientRect();
      if (text.width > 0 && (text.left < left - 1 || text.right > right + 1)) {
        console.log(`cut text: ${box.closest('[data-panel]').dataset.panel}: ${texts.currentNode.data}`);
      }
    }
  }
}

async function show(page) {
  Date.now = () => 1000 * page.range.to; // for texts such as "2 minutes ago"
  const frames = await Promise.all(page.panels.map(framesOf));

  createRoot(document.getElementById('root')).render(
    <ThemeContext.Provider value={theme}>
      <GlobalStyles />
      <h5 style={{ position: 'absolute', left: 8, top: 10 }}>{page.title}, {clock(page.range.from)} to {clock(page.range.to)}</h5>
      {page.panels.map((panel, i) => (
        <div data-panel={panel.title} style={{ position: 'absolute', ...panel.box }}>
          <Panel page={page} panel={panel} frames={frames[i]} />
        </div>
      ))}
    </ThemeContext.Provider>,
  );
  setTimeout(reportCutTexts, 2000); // of the browser's virtual time, which waits for the page
}

show(window.page);
