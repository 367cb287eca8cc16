// A stand-in for Grafana's state timeline, which its UI library lacks.
import { getFieldDisplayName } from '@grafana/data';

import { theme } from './frames.js';

const axisHeight = 20;
const legendHeight = 22;
const characterWidth = 8;
const tickWidth = 90;

// clock formats a Unix time as HH:MM.
export const clock = (time) => new Date(1000 * time).toISOString().slice(11, 16);

// spansOf joins the neighbouring points of a series that have the same text.
function spansOf({ fields: [times, values] }) {
  const spans = [];
  times.values.forEach((milliseconds, i) => {
    const { text, color } = values.display(values.values[i]);
    const span = { text, color, from: milliseconds / 1000, to: (milliseconds + times.config.interval) / 1000 };
    const last = spans.at(-1);
    if (last?.text === text && last.to === span.from) {
      last.to = span.to;
    } else {
      spans.push(span);
    }
  });
  return spans;
}

function ticksOf({ from, to }, width) {
  const distance = 300 * Math.ceil(((to - from) * tickWidth) / width / 300);
  const ticks = [];
  for (let time = distance * Math.ceil(from / distance); time < to - distance / 5; time += distance) {
    ticks.push(time);
  }
  return ticks;
}

export function Timeline({ page, frames, width, height }) {
  const bars = frames.map((frame) => ({ name: getFieldDisplayName(frame.fields[1], frame, frames), spans: spansOf(frame) }));
  const legend = new Map(bars.flatMap((bar) => bar.spans.map((span) => [span.text, span.color])));

  const { from, to } = page.range;
  const left = 16 + characterWidth * Math.max(...bars.map((bar) => bar.name.length));
  const x = (time) => left + ((width - left) * Math.max(time - from, 0)) / (to - from);
  const bottom = height - axisHeight - legendHeight;
  const barHeight = bottom / bars.length;

  return (
    <svg width={width} height={height} fontSize={12} fill={theme.colors.text.primary}>
      {bars.map(({ name, spans }, i) => (
        <g transform={`translate(0 ${i * barHeight})`}>
          <text x={left - 8} y={0.42 * barHeight + 4} textAnchor="end">{name}</text>
          {spans.map((s) => <rect x={x(s.from)} width={x(s.to) - x(s.from)} height={0.85 * barHeight} fill={s.color} opacity={0.8} />)}
        </g>
      ))}
      {page.marks.map(({ time, colour }) => (
        <path d={`M${x(time)} 0V${bottom}`} stroke={theme.visualization.getColorByName(colour)} strokeDasharray="4 3" />
      ))}
      {ticksOf(page.range, width - left).map((time) => <text x={x(time)} y={bottom + 14} textAnchor="middle">{clock(time)}</text>)}
      <text y={height - 4}>
        {[...legend].map(([text, colour]) => <tspan dx={12}><tspan fill={colour}>▬</tspan> {text}</tspan>)}
      </text>
    </svg>
  );
}
