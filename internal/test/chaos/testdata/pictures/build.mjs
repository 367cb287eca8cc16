// Bundles the folder page for the browser.
import fs from 'node:fs/promises';

import { build } from 'esbuild';

await build({
  entryPoints: ['page/page.jsx'],
  outdir: 'built',
  bundle: true,
  jsx: 'automatic',
  define: { 'process.env.NODE_ENV': '"production"', global: 'window' },
  loader: { '.ttf': 'empty' },
  logLevel: 'error',
});

// esbuild imports this module by the rules of Node.js, and so misses its default export. Tables need it.
const script = await fs.readFile('built/page.js', 'utf8');
await fs.writeFile('built/page.js', script.replace(/(var import_react_custom_scrollbars.*), 1\)/g, '$1)'));
