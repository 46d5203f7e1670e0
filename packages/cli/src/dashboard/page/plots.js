/** @import { Plot } from "../view.ts" */
/** @import { Part } from "./elements.js" */
import { element, setText } from "./elements.js";

const height = 96;
const hour = 3600;
const clockTime = new Intl.DateTimeFormat(undefined, { hour: "2-digit", minute: "2-digit", hourCycle: "h23" });

/**
 * A plot of one measured value. Its headings say the latest and the highest value, so nobody needs the drawing for them.
 * @param {Plot} first
 * @returns {Part<Plot>}
 */
export function createPlot(first) {
  const title = element("h3");
  const value = element("p", "value");
  const detail = element("p", "detail");
  const drawing = element("div", "drawing");
  drawing.setAttribute("aria-hidden", "true");
  let plot = first;
  /** @type {uPlot | undefined} */
  let drawn;

  /** @param {number | null | undefined} index of the value under the pointer */
  function describe(index) {
    const pointed = index === null || index === undefined ? undefined : plot.values[index];
    const time = plot.times[index ?? 0];
    if (pointed === undefined || time === undefined) {
      setText(value, withUnit(plot.values.at(-1), plot.unit));
      setText(detail, highestText(plot));
      return;
    }
    setText(value, withUnit(pointed, plot.unit));
    setText(detail, `at ${clock(time)}`);
  }

  const resized = new ResizeObserver(() => {
    const width = drawing.clientWidth;
    if (width === 0) return;
    if (drawn === undefined) drawn = new uPlot(optionsOf(width, drawing, describe), dataOf(plot), drawing);
    else drawn.setSize({ width, height });
  });
  resized.observe(drawing);
  matchMedia("(prefers-color-scheme: dark)").addEventListener("change", () => drawn?.redraw());

  return {
    element: element("article", "plot", title, value, detail, drawing),
    update(next) {
      const same = next.times.length === plot.times.length && next.values.at(-1) === plot.values.at(-1);
      plot = next;
      setText(title, next.title);
      if (same && value.textContent !== "") return;
      describe(undefined);
      drawn?.setData(dataOf(next));
    },
  };
}

/**
 * @param {Plot} plot
 * @returns {uPlot.AlignedData}
 */
function dataOf({ times, values }) {
  return [[...times], [...values]];
}

/**
 * @param {number} width
 * @param {HTMLElement} place its style has the colours
 * @param {(index: number | null | undefined) => void} onPoint
 * @returns {uPlot.Options}
 */
function optionsOf(width, place, onPoint) {
  const style = getComputedStyle(place);
  /** @param {string} name */
  const colour = (name) => () => style.getPropertyValue(name).trim();
  const axis = {
    stroke: colour("--muted"),
    font: `11px ${style.fontFamily}`,
    grid: { stroke: colour("--line"), width: 1 },
    ticks: { show: false },
  };
  return {
    width,
    height,
    padding: [6, 0, 0, 0],
    legend: { show: false },
    cursor: {
      y: false,
      drag: { x: false, y: false },
      sync: { key: "day" },
      points: { size: 7, width: 0 },
    },
    scales: {
      x: { range: ({ data: [times] }) => timeRange(times) },
      y: { range: (_, _min, max) => [0, niceLimit(max)] },
    },
    series: [
      {},
      {
        stroke: colour("--plot"),
        fill: colour("--plot-area"),
        width: 1.5,
        points: { size: 4, width: 0, fill: colour("--plot"), show: true, filter: lonelyValues },
      },
    ],
    axes: [
      {
        ...axis,
        size: 18,
        gap: 4,
        splits: (_plot, _axis, min, max) => marksBetween(min, max),
        values: (_, times) => times.map(clock),
      },
      {
        ...axis,
        size: 34,
        gap: 6,
        splits: (_plot, _axis, _min, max) => [0, max],
        values: (_, splits) => splits.map(short),
      },
    ],
    hooks: { setCursor: [({ cursor }) => onPoint(cursor.idx)] },
  };
}

/**
 * A node that has just started has a single value, for which uPlot would show years.
 * @param {ArrayLike<number>} times
 * @returns {[from: number, to: number]}
 */
function timeRange(times) {
  const to = times[times.length - 1] ?? 0;
  return [Math.min(times[0] ?? to, to - hour), to];
}

/**
 * Up to four whole times by this machine's clock.
 * @param {number} min
 * @param {number} max
 */
function marksBetween(min, max) {
  const step = [60, 300, hour / 4, hour, 3 * hour].find((each) => (max - min) / each <= 4) ?? 6 * hour;
  const shift = new Date(min * 1000).getTimezoneOffset() * 60;
  const marks = [];
  for (let at = Math.ceil((min - shift) / step) * step + shift; at <= max; at += step) marks.push(at);
  return marks;
}

/**
 * Values without neighbours have no line.
 * @param {uPlot} plot
 */
function lonelyValues({ data: [, values = []] }) {
  return [...values.keys()].filter((index) => {
    const isLonely = (values[index - 1] ?? null) === null && (values[index + 1] ?? null) === null;
    return isLonely && values[index] !== null;
  });
}

/** @param {number} max */
function niceLimit(max) {
  if (!(max > 0)) return 1;
  const power = 10 ** Math.floor(Math.log10(max));
  return ([1, 1.5, 2, 3, 4, 5, 6, 8].find((each) => each * power >= max) ?? 10) * power;
}

/** @param {Plot} plot */
function highestText(plot) {
  const highest = highestOf(plot);
  if (highest === undefined) return "";
  if (highest.value === 0) return "always";
  return `highest ${withUnit(highest.value, plot.unit)} at ${clock(highest.time)}`;
}

/** @param {Plot} plot */
function highestOf({ times, values }) {
  /** @type {{ time: number, value: number } | undefined} */
  let highest;
  for (const [index, value] of values.entries()) {
    const time = times[index];
    if (value !== null && time !== undefined && (highest === undefined || value > highest.value))
      highest = { time, value };
  }
  return highest;
}

/** @param {number} seconds */
function clock(seconds) {
  return clockTime.format(seconds * 1000);
}

/** @param {number} value */
function short(value) {
  return String(Number(value.toPrecision(3)));
}

/**
 * @param {number | null | undefined} value
 * @param {string} unit
 */
function withUnit(value, unit) {
  if (value === null || value === undefined) return "not measured";
  return `${short(value)}${unit === "" || unit === "%" ? "" : "\u00a0"}${unit}`;
}
