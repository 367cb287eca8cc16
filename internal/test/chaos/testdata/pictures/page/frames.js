// Turns the results of a panel's queries into Grafana's data frames, with its transformations and field options.
import * as grafana from '@grafana/data';
import { firstValueFrom } from 'rxjs';

export const theme = grafana.createTheme();
export const context = { theme, timeZone: 'utc', replaceVariables: (text) => text };

const standardOptions = ['unit', 'min', 'max', 'decimals', 'displayName', 'noValue', 'thresholds', 'mappings', 'color'];

// The custom options that our panels set or need, with the defaults of Grafana's panel plugins.
const customOptions = {
  align: 'auto',
  axisPlacement: 'auto',
  axisSoftMax: undefined,
  axisSoftMin: undefined,
  cellOptions: { type: 'auto' },
  drawStyle: 'line',
  fillOpacity: 0,
  lineWidth: 1,
  minWidth: undefined,
  pointSize: 5,
  showPoints: 'auto',
  stacking: { mode: 'none' },
  thresholdsStyle: { mode: 'off' },
  width: undefined,
};

// Grafana's application fills these two registries, and is not on npm.
const option = (id, path) => ({ id, path, name: id, isCustom: id !== path, process: (value) => value, shouldApply: () => true });
const fieldConfigRegistry = new grafana.FieldConfigOptionsRegistry(() => [
  ...standardOptions.map((name) => option(name, name)),
  ...Object.keys(customOptions).map((name) => option(`custom.${name}`, name)),
]);
const transformers = new Set(Object.values(grafana.standardTransformers));
grafana.standardTransformersRegistry.setInit(() => [...transformers].map((t) => ({ id: t.id, name: t.name, transformation: t })));

function seriesFrame({ refId, step, legend }, { labels, points }) {
  const displayNameFromDS = legend.replace(/{{(\w+)}}/g, (_, label) => labels[label] ?? '');
  return grafana.toDataFrame({
    refId,
    fields: [
      { name: 'Time', type: 'time', config: { interval: 1000 * step }, values: points.map(([time]) => 1000 * time) },
      { name: 'Value', type: 'number', labels, config: { displayNameFromDS }, values: points.map(([, value]) => Number(value)) },
    ],
  });
}

function tableFrame({ refId, series }, valueName) {
  const labels = new Set(series.flatMap((s) => Object.keys(s.labels)));
  return grafana.toDataFrame({
    refId,
    fields: [
      { name: 'Time', type: 'time', values: series.map((s) => 1000 * s.points[0][0]) },
      ...[...labels].map((name) => ({ name, type: 'string', values: series.map((s) => s.labels[name] ?? '') })),
      { name: valueName, type: 'number', values: series.map((s) => Number(s.points[0][1])) },
    ],
  });
}

// resultFrames returns what Grafana's data source makes of the results. An empty result is a frame without fields. In a table with several
// queries, it still has its column.
function resultFrames(type, results) {
  return results.flatMap((result) => {
    const isEmpty = result.series.length === 0;
    if (type === 'table' && (!isEmpty || results.length > 1)) {
      return tableFrame(result, results.length > 1 ? `Value #${result.refId}` : 'Value');
    }
    return isEmpty ? { refId: result.refId, fields: [], length: 0 } : result.series.map((series) => seriesFrame(result, series));
  });
}

export async function framesOf({ type, results, transformations = [], fieldConfig }) {
  const frames = resultFrames(type, results);
  if (frames.length === 0) {
    return [];
  }

  const data = await firstValueFrom(grafana.transformDataFrame(transformations, frames));
  const defaults = { ...fieldConfig.defaults, custom: { ...customOptions, ...fieldConfig.defaults.custom } };
  return grafana.applyFieldOverrides({ ...context, data, fieldConfig: { ...fieldConfig, defaults }, fieldConfigRegistry });
}
