// Line icons on a grid of 16.

const RING = 'M8 1.75a6.25 6.25 0 1 0 0 12.5A6.25 6.25 0 0 0 8 1.75z';
const PATHS = {
  cluster: 'M2.5 2.5h11v4.5h-11zM2.5 9h11v4.5h-11zM5 4.75h.01M5 11.25h.01',
  sql: 'M2 2.75h12v10.5H2zM4.75 6.25 6.75 8l-2 1.75M8.5 10h2.75',
  key: 'M7.4 8.6 13.5 2.5M11.5 4.5l2 2M5.25 7.75a3 3 0 1 0 0 6 3 3 0 0 0 0-6z',
  activity: 'M1.5 8h2.75L6 3l4 10 1.75-5h2.75',
  access: 'M8 1.75 2.75 3.75v4c0 3 2 5.25 5.25 6.5 3.25-1.25 5.25-3.5 5.25-6.5v-4z',
  database: 'M3 4c0-2.7 10-2.7 10 0S3 6.7 3 4v8c0 2.7 10 2.7 10 0V4M3 8c0 2.7 10 2.7 10 0',
  table: 'M2.25 3h11.5v10H2.25zM2.25 6.5h11.5M6.25 6.5V13',
  view: 'M1.5 8C4.5 2.3 11.5 2.3 14.5 8c-3 5.7-10 5.7-13 0zM8 6.5a1.5 1.5 0 1 0 .01 0',
  topic: 'M8 8h.01M5.5 5.5a3.5 3.5 0 0 0 0 5M10.5 5.5a3.5 3.5 0 0 1 0 5' +
    'M3.4 3.4a6.5 6.5 0 0 0 0 9.2M12.6 3.4a6.5 6.5 0 0 1 0 9.2',
  stream: 'M2.25 4v8M5.25 4v8M8.25 8h5.5M11.25 5.25 14 8l-2.75 2.75',
  healthy: `${RING}M5.4 8.2 7.2 10l3.4-3.8`,
  degraded: 'M8 2.25 1.75 13.25h12.5zM8 6.5v3M8 11.4h.01',
  unhealthy: `${RING}M8 4.9v3.6M8 11h.01`,
  info: `${RING}M8 7.5V11M8 5.1h.01`,
  clock: `${RING}M8 4.75V8l2.25 1.5`,
  system: `${RING}M8 1.75v12.5M8 5h5.3M8 8h6.2M8 11h5.3`,
  light: 'M8 5.25a2.75 2.75 0 1 0 .01 0M8 1.5v1M8 13.5v1M1.5 8h1M13.5 8h1M3.4 3.4l.7.7' +
    'M11.9 11.9l.7.7M3.4 12.6l.7-.7M11.9 4.1l.7-.7',
  dark: 'M13.5 9.5A5.75 5.75 0 1 1 6.5 2.5a5.2 5.2 0 0 0 7 7z',
  keyboard: 'M1.75 4h12.5v8H1.75zM4.5 6.7h.01M8 6.7h.01M11.5 6.7h.01M5.5 9.5h5',
  lock: 'M3.5 7.25h9v6.5h-9zM5.5 7.25V5a2.5 2.5 0 0 1 5 0v2.25',
  leave: 'M6.5 2.5H3v11h3.5M6.5 8h7.25M11 5.25 13.75 8 11 10.75',
  search: 'M7 2.5a4.5 4.5 0 1 0 .01 0M10.3 10.3l3.2 3.2',
  plus: 'M8 3.5v9M3.5 8h9',
  close: 'M4 4l8 8M12 4l-8 8',
  play: 'M4.75 3v10l8-5z',
  pause: 'M5.5 3.5v9M10.5 3.5v9',
  stop: 'M4 4h8v8H4z',
  plan: 'M3 2.5v9h4M3 6h4M9.5 6h4M9.5 11.5h4',
  copy: 'M5.75 5.75h7.75v7.75H5.75zM10.25 3.5v-1H2.5v7.75h1',
  download: 'M8 2.5v7.5M5 7.25l3 3 3-3M3 13.25h10',
  upload: 'M8 10.25V2.75M5 5.5l3-3 3 3M3 13.25h10',
  trash: 'M2.75 4.25h10.5M6 4V2.5h4V4M4 4.5l.6 9h6.8l.6-9',
  refresh: 'M13.25 8.5a5.25 5.25 0 1 1-1.5-4.2L13.25 6M13.25 2.75V6H10',
  left: 'M9.75 4 5.75 8l4 4',
  right: 'M6.25 4l4 4-4 4',
  choose: 'M5.25 6 8 3.25 10.75 6M5.25 10 8 12.75 10.75 10',
};

/** @typedef {keyof typeof PATHS} IconName */

/** @param {IconName} name */
export function icon(name) {
  const [svg, path] = ['svg', 'path'].map(
    (tag) => document.createElementNS('http://www.w3.org/2000/svg', tag));
  svg.setAttribute('class', 'icon');
  svg.setAttribute('viewBox', '0 0 16 16');
  svg.setAttribute('aria-hidden', 'true');
  path.setAttribute('d', PATHS[name]);
  svg.append(path);
  return svg;
}
