// Draws a dashboard into a PNG file with Grafana's UI library and Chromium. docs/dev/dashboards.md has the usage.
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs/promises';
import http from 'node:http';
import os from 'node:os';
import path from 'node:path';
import { parseArgs, promisify } from 'node:util';

import { layOut } from './layout.mjs';
import { Prometheus } from './prometheus.mjs';

const { values: options } = parseArgs({
  options: {
    dashboard: { type: 'string' }, // its JSON file
    prometheus: { type: 'string' }, // its URL
    out: { type: 'string' },
    to: { type: 'string', default: String(Math.floor(Date.now() / 1000)) }, // the end of the time range, as Unix time
    minutes: { type: 'string', default: '60' }, // the length of the time range
    width: { type: 'string', default: '1400' }, // below 769, the layout is that of a phone
    lines: { type: 'string', default: 'Infinity' }, // leaves out the panels that end below this line of Grafana's grid
    crop: { type: 'boolean', default: false }, // cuts the panels at that line instead, as a screen does
    open: { type: 'boolean', default: false }, // opens the collapsed rows
  },
});

const html = `<!doctype html><meta charset="utf-8"><link rel="stylesheet" href="page.css">
<div id="root"></div><script src="data.js"></script><script src="page.js"></script>`;

// readPage returns all that the browser needs. A query that fails ends the program.
async function readPage() {
  const dashboard = JSON.parse(await fs.readFile(options.dashboard, 'utf8'));
  const range = { from: options.to - 60 * options.minutes, to: Number(options.to) };
  const prometheus = new Prometheus(options.prometheus, range);
  await prometheus.readVariables(dashboard.templating.list);

  const width = Number(options.width);
  const { panels, height } = layOut(dashboard.panels, prometheus.clusters, { ...options, width });
  for (const panel of panels) {
    panel.title = prometheus.fill(panel.title, { cluster: panel.cluster || 'All' });
    panel.results = await prometheus.readPanel(panel);
  }

  const marks = await prometheus.readMarks(dashboard.annotations.list, width);
  return { title: dashboard.title, range, width, height, panels, marks };
}

async function serve(page) {
  const built = (name) => fs.readFile(new URL(`built/${name}`, import.meta.url));
  const files = new Map([
    ['/', ['text/html', html]],
    ['/data.js', ['text/javascript', `window.page = ${JSON.stringify(page)};`]],
    ['/page.js', ['text/javascript', await built('page.js')]],
    ['/page.css', ['text/css', await built('page.css')]],
  ]);

  const server = http.createServer((request, response) => {
    const [type, content] = files.get(request.url) ?? ['text/plain', ''];
    response.writeHead(content ? 200 : 404, { 'content-type': type }).end(content);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return server;
}

async function screenshot(url, page) {
  const profile = await fs.mkdtemp(path.join(os.tmpdir(), 'quorate-picture-'));
  const flags = [
    '--headless', '--no-sandbox', '--disable-gpu', '--hide-scrollbars', '--enable-logging=stderr',
    '--disable-background-networking', '--disable-component-update', '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1',
    `--user-data-dir=${profile}`, '--virtual-time-budget=5000', `--window-size=${page.width},${page.height}`, `--screenshot=${options.out}`,
  ];

  try {
    const { stderr } = await promisify(execFile)('chromium', [...flags, url], { timeout: 120_000 });
    const uncaught = stderr.match(/Uncaught.*/);
    if (uncaught) {
      throw new Error(`the page has failed: ${uncaught[0]}`);
    }
    const cut = new Set(stderr.match(/(?<=cut text: ).*(?=", source)/g));
    if (cut.size > 0) {
      throw new Error(`these texts are cut:\n${[...cut].join('\n')}`);
    }
  } finally {
    await fs.rm(profile, { recursive: true, force: true, maxRetries: 3 });
  }
}

if (!options.dashboard || !options.prometheus || !options.out) {
  throw new Error('--dashboard, --prometheus and --out are required');
}
const page = await readPage();
const server = await serve(page);
await screenshot(`http://127.0.0.1:${server.address().port}/`, page).finally(() => server.close());
