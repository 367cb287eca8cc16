// Sends the queries of a dashboard as Grafana does, with All chosen in each menu. Times are in seconds.
const scrapeInterval = 15;
const roundSteps = [scrapeInterval, 20, 30, 60, 120, 300, 600, 900, 1200, 1800, 3600, 7200, 10800, 21600, 43200, 86400];

export class Prometheus {
  clusters = [];

  constructor(url, range) {
    this.url = url;
    this.range = range;
    this.variables = { __range: `${range.to - range.from}s` };
  }

  // fill replaces the variables in a text. Those in local win.
  fill(text, local = {}) {
    return text.replace(/\$([a-z_]+)/g, (whole, name) => local[name] ?? this.variables[name] ?? whole);
  }

  // stepFor returns the round step that divides the time range into about this number of points.
  stepFor(points) {
    const distance = (step) => Math.abs(step - (this.range.to - this.range.from) / points);
    return roundSteps.toSorted((a, b) => distance(a) - distance(b))[0];
  }

  // query returns series with labels and points.
  async query(expr, { instant, step = scrapeInterval, cluster }) {
    const rateInterval = Math.max(step + scrapeInterval, 4 * scrapeInterval);
    const query = this.fill(expr, { cluster, __interval: `${step}s`, __rate_interval: `${rateInterval}s` });
    const { from, to } = this.range;
    const times = instant ? { time: to } : { start: from - (from % step), end: to - (to % step), step };

    const url = `${this.url}/api/v1/${instant ? 'query' : 'query_range'}`;
    const response = await fetch(url, { method: 'POST', body: new URLSearchParams({ query, ...times }) });
    if (!response.ok) {
      throw new Error(`${query}: ${await response.text()}`);
    }
    const { data } = await response.json();
    return data.result.map((series) => ({ labels: series.metric, points: series.values ?? [series.value] }));
  }

  // entriesOf returns the values of a menu with the query label_values(…), or of a variable with query_result(…).
  async entriesOf(variable) {
    const [, selector, label] = variable.query.match(/^label_values\((.+), (\w+)\)$/) ?? [];
    const expr = selector ? `group by (${label}) (last_over_time(${selector}[$__range]))` : variable.query.replace('query_result', '');
    const result = await this.query(expr, { instant: true });
    return result.flatMap((series) => Object.values(series.labels)).sort();
  }

  async readVariables(variables) {
    for (const variable of variables.filter((v) => v.type === 'query')) {
      const entries = await this.entriesOf(variable);
      this.variables[variable.name] = variable.allValue ?? entries.join('|');
      if (variable.name === 'cluster') {
        this.clusters = entries;
      }
    }
  }

  // readPanel returns the result of each query of a panel.
  readPanel({ targets = [], maxDataPoints, box, cluster }) {
    const step = this.stepFor(maxDataPoints ?? box.width);
    const read = async ({ refId, expr, instant, legendFormat }) => ({
      refId,
      step,
      legend: this.fill(legendFormat),
      series: await this.query(expr, { instant, step, cluster }),
    });
    return Promise.all(targets.map(read));
  }

  // readMarks returns the time and the colour of each mark of the annotations that are switched on.
  async readMarks(annotations, width) {
    const marks = [];
    for (const { expr, iconColor } of annotations.filter((a) => a.enable)) {
      for (const series of await this.query(expr, { step: this.stepFor(width) })) {
        marks.push(...series.points.map(([time]) => ({ time, colour: iconColor })));
      }
    }
    return marks;
  }
}
