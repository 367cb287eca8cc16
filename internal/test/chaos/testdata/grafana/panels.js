// Runs each panel through the transformations, overrides, mappings and colours of @grafana/data, and checks what a user would see.
// Usage: node panels.js DASHBOARD_DIR DATA_FILE..., in a directory with the libraries. A data file is a panelData.
'use strict';

const fs = require('node:fs');
const path = require('node:path');
const requireHere = require('node:module').createRequire(path.resolve('package.json'));

// The library needs the globals of a browser when it is loaded.
const { window } = new (requireHere('jsdom').JSDOM)('', { url: 'http://localhost/' });
for (const name of ['window', 'self', 'document', 'navigator', 'location', 'localStorage']) {
  Object.defineProperty(globalThis, name, { value: window[name], configurable: true });
}
const grafana = requireHere('@grafana/data');

const hasRows = (frame) => frame.length > 0;
const theme = grafana.createTheme();
const context = { theme, timeZone: 'utc', replaceVariables: (text) => text };
const isGreen = (shown) => shown.color === theme.visualization.getColorByName('green');

// Grafana's application fills these two registries, and is not on npm.
const transformers = new Map(Object.values(grafana.standardTransformers).map((t) => [t.id, t]));
grafana.standardTransformersRegistry.setInit(() =>
  // Old versions read the transformer itself, new ones call a function that loads it.
  [...transformers.values()].map((t) => ({
    id: t.id,
    name: t.name,
    defaultOptions: t.defaultOptions,
    transformation: Object.assign(async () => t, { operator: t.operator, defaultOptions: t.defaultOptions }),
  })),
);
const options = ['unit', 'min', 'max', 'decimals', 'displayName', 'noValue', 'thresholds', 'mappings', 'links', 'color'];
const fieldConfigRegistry = new grafana.FieldConfigOptionsRegistry(() =>
  options.map((id) => ({ id, path: id, name: id, process: (value) => value, shouldApply: () => true })),
);

// seriesFrame and tableFrame return what the Prometheus data source makes of a result.
function seriesFrame(target, series) {
  const legend = target.legendFormat.replaceAll('$in', '').replace(/{{(\w+)}}/g, (_, label) => series.labels[label] ?? '');
  return grafana.toDataFrame({
    refId: target.refId,
    fields: [
      { name: 'Time', type: 'time', values: series.times.map((t) => t * 1000) },
      { name: 'Value', type: 'number', labels: series.labels, config: { displayNameFromDS: legend }, values: series.values.map(Number) },
    ],
  });
}

function tableFrame(target, result, valueName) {
  const labels = [...new Set(result.flatMap((s) => Object.keys(s.labels)))].sort();
  return grafana.toDataFrame({
    refId: target.refId,
    fields: [
      { name: 'Time', type: 'time', values: result.map((s) => s.times[0] * 1000) },
      ...labels.map((name) => ({ name, type: 'string', values: result.map((s) => s.labels[name] ?? '') })),
      { name: valueName, type: 'number', values: result.map((s) => Number(s.values[0])) },
    ],
  });
}

async function framesOf(panel, data) {
  const frames = panel.targets.flatMap((target) => {
    const result = (target.instant ? data.instant : data.range)[target.expr];
    if (!result) {
      throw new Error(`no result for a query of ${panel.title}: run make dashboards`);
    }
    // An empty result is a frame without fields. In a table with several queries, it still has its column.
    if (result.length === 0 && (target.format !== 'table' || panel.targets.length === 1)) {
      return { refId: target.refId, fields: [], length: 0 };
    }
    if (target.format !== 'table') {
      return result.map((series) => seriesFrame(target, series));
    }
    return tableFrame(target, result, panel.targets.length > 1 ? `Value #${target.refId}` : 'Value');
  });
  const transformed = await new Promise((next, error) => {
    grafana.transformDataFrame(panel.transformations ?? [], frames).subscribe({ next, error });
  });
  return grafana.applyFieldOverrides({ ...context, data: transformed, fieldConfig: panel.fieldConfig, fieldConfigRegistry });
}

function* checkText(text) {
  if (/(qemu|lxc)\/\d|NaN|undefined|{{/.test(text)) {
    yield `shows "${text}"`;
  }
}

function* checkTile(panel, frames) {
  const { fieldConfig } = panel;
  const values = grafana.getFieldDisplayValues({ ...context, data: frames, fieldConfig, reduceOptions: panel.options.reduceOptions });
  if (values.length > panel.targets.length) {
    yield `has ${values.length} values`;
  }
  if (frames.find(hasRows)?.refId === 'B') {
    yield 'has only its total';
  }
  const shown = values[0].display;
  yield* checkText(shown.text);
  if (!frames.some(hasRows) && (isGreen(shown) || shown.text !== fieldConfig.defaults.noValue)) {
    yield `has no data, and shows "${shown.text}" in ${shown.color}`;
  }
}

function* checkLegend(frames) {
  const names = frames.map((frame) => grafana.getFieldDisplayName(frame.fields[1], frame, frames));
  yield* checkText(names.join());
  if (names.some((name) => /^(vm|ct):\d+\s*$/.test(name))) {
    yield `has a guest without its name: ${names}`;
  }
  if (new Set(names).size < names.length) {
    yield `has a name twice: ${names}`;
  }
}

function* checkGraph(panel, all) {
  const frames = all.filter(hasRows);
  yield* checkLegend(frames);
  const colours = frames.map((frame) => grafana.getFieldSeriesColor(frame.fields[1], theme).color);
  if (new Set(colours).size < colours.length) {
    yield `has a colour twice: ${colours}`;
  }
}

function* checkTimeline(panel, frames) {
  if (!frames.every(hasRows)) {
    yield 'has a frame without a time field';
    return;
  }

  yield* checkLegend(frames);
  for (const field of frames.map((frame) => frame.fields[1])) {
    for (const value of new Set(field.values)) {
      if (field.display(value).text === String(value)) {
        yield `has no word for ${value}`;
      }
    }
  }
}

function* checkTable(panel, frames) {
  if (frames.length > 1) {
    yield `falls apart into ${frames.length} tables`;
  }
  const titles = panel.transformations.find((t) => t.id === 'organize')?.options.renameByName;
  for (const field of frames[0]?.fields ?? []) {
    if (titles && !titles[field.name]) {
      yield `has the column ${field.name}`;
    }
    const empty = field.display(undefined);
    if (titles && (isGreen(empty) || empty.text !== '-')) {
      yield `shows an empty cell of ${field.name} as "${empty.text}" in ${empty.color}`;
    }
    for (const value of field.values) {
      yield* checkText(field.display(value).text);
    }
  }
}

const checks = { stat: checkTile, timeseries: checkGraph, 'state-timeline': checkTimeline, table: checkTable };
const readJSON = (file) => JSON.parse(fs.readFileSync(file, 'utf8'));

async function main(dir, ...dataFiles) {
  const pages = fs.readdirSync(dir).filter((name) => name.endsWith('.json')).map((name) => readJSON(path.join(dir, name)));
  const panels = pages.flatMap((page) => page.panels.flatMap((p) => (p.type === 'row' ? (p.panels ?? []) : p)));
  const neverFilled = new Set(panels);
  for (const file of dataFiles) {
    const data = readJSON(file);
    for (const panel of panels) {
      panel.fieldConfig.overrides ??= [];
      const frames = await framesOf(panel, data);
      if (frames.some(hasRows)) {
        neverFilled.delete(panel);
      }
      for (const fault of checks[panel.type](panel, frames)) {
        console.log(`${path.basename(file, '.json')}: ${panel.type} "${panel.title}" ${fault}`);
        process.exitCode = 1;
      }
    }
  }
  console.log(`${panels.length} panels, ${neverFilled.size} of them only without data: ${[...neverFilled].map((p) => p.title).join(', ')}`);
}

main(...process.argv.slice(2));
