/** SVG paths of the console's icons, on a 16×16 grid. */
const ICON_PATHS = {
  home: 'M2.5 8 8 3l5.5 5M4 7v6h8V7',
  boxes: 'M2.5 9.5h4.5v4H2.500ZM9 9.5h4.500v4H9ZM5.750 2.500h4.500v4h-4.500Z',
  file: 'M4 2h5l3 3v9H4ZM9 2v3h3M6 8h4M6 10.500h4',
  globe: 'M8 2a6 6 0 1 0 0 12A6 6 0 0 0 8 2ZM2 8h12M8 2c-4.5 4-4.5 8 0 12M8 2c4.5 4 4.5 8 0 12',
  nodes:
    'M8 2.200a1.8 1.8 0 1 0 0 3.6 1.8 1.8 0 0 0 0-3.600ZM3.8 10.200' +
    'a1.8 1.8 0 1 0 0 3.6 1.8 1.8 0 0 0 0-3.600ZM12.2 10.200' +
    'a1.8 1.8 0 1 0 0 3.6 1.8 1.8 0 0 0 0-3.600ZM7 5.600l-2.3 4.800M9 5.600' +
    'l2.3 4.800M5.7 12h4.6',
  layers: 'm8 2.5 6 3-6 3-6-3ZM2 8.500l6 3 6-3',
  people:
    'M6 3a2.3 2.3 0 1 0 0 4.600A2.3 2.3 0 0 0 6 3ZM2 13c0-5 8-5 8 0M10.5 3.300' +
    'a2.2 2.2 0 0 1 0 4M11.5 9.600c1.7.4 2.5 1.6 2.5 3.4',
  search: 'M7 2.500a4.5 4.5 0 1 0 0 9 4.5 4.5 0 0 0 0-9ZM10.3 10.300l3.2 3.2',
  copy: 'M5.5 5.500h8v8h-8ZM10.5 5.500v-3h-8v8h3',
  check: 'm3 8.5 3.3 3.300L13 4.8',
  well: 'M8 2a6 6 0 1 0 0 12A6 6 0 0 0 8 2ZM5.3 8.200l2 2 3.5-4',
  warn: 'M8 2.3 14.3 13.300H1.700ZM8 6.500v3M8 11.300v.2',
  bad: 'M5.5 2h5L14 5.500v5L10.5 14h-5L2 10.500v-5ZM8 5v3.500M8 10.800v.2',
  away: 'M9.5 3H3v10h6.500M6.5 8H14M11.5 5.5 14 8l-2.5 2.5',
  off: 'M8 2a6 6 0 1 0 0 12A6 6 0 0 0 8 2ZM5.5 8h5',
  close: 'm4.5 4.5 7 7M11.5 4.5l-7 7',
  host: 'M2.5 3h11v4h-11ZM2.5 9h11v4h-11ZM5 5h.01M5 11h.01',
  down: 'm5 6.5 3 3 3-3',
  right: 'm6.5 5 3 3-3 3',
  dots: 'M3.5 8h.01M8 8h.01M12.5 8h.01',
  theme: 'M8 2a6 6 0 1 0 0 12A6 6 0 0 0 8 2ZM8 2v12M8 5l4.5-1M8 8h6M8 11l4.5 1',
  eye: 'M1.5 8c3-5.5 10-5.5 13 0-3 5.5-10 5.5-13 0ZM8 6a2 2 0 1 0 0 4 2 2 0 0 0 0-4Z',
  sliders:
    'M2.5 5h5M10.5 5h3M9 3.500a1.5 1.5 0 1 0 0 3 1.5 1.5 0 0 0 0-3ZM2.5 11h2M7.500 11h6' +
    'M6 9.500a1.5 1.5 0 1 0 0 3 1.5 1.5 0 0 0 0-3Z',
  link: 'M6.5 5H5a3 3 0 0 0 0 6h1.500M9.5 5H11a3 3 0 0 1 0 6H9.500M5.5 8h5',
  list: 'M2.5 4h2M7 4h6.500M2.5 8h2M7 8h6.500M2.5 12h2M7 12h6.5',
  clock: 'M8 2a6 6 0 1 0 0 12A6 6 0 0 0 8 2ZM8 5v3.200l2.2 1.3',
} as const

export type IconName = keyof typeof ICON_PATHS

export function Icon({ name, size = 16 }: { name: IconName; size?: number }) {
  return (
    <svg
      aria-hidden="true"
      width={size}
      height={size}
      viewBox="0 0 16 16"
      fill="none"
      stroke="currentColor"
      stroke-width={name === 'dots' ? 2 : 1.4}
      stroke-linecap="round"
      stroke-linejoin="round"
    >
      <path d={ICON_PATHS[name]} />
    </svg>
  )
}

const LOGO_PATHS = [
  [
    1,
    'M2.5 20.200' +
      'c-.6-2.3 1.2-4 4-4.3 4-.5 9-.5 12.3.2 2.3.5 3.3 2.3 2.7 4.1-.4 1.2-1.5 1.6-3 1.600' +
      'H5.300c-1.5 0-2.5-.5-2.8-1.600Z',
  ],
  [
    0.78,
    'M5.5 12.900' +
      'c-.2-1.9 1.5-3.1 3.8-3.4 2.6-.4 5.6-.2 7.5.5 1.6.6 2.2 1.9 1.7 3.2-.4 1-1.4 1.4-2.7 1.400' +
      'H8c-1.5 0-2.4-.6-2.5-1.700Z',
  ],
  [
    0.56,
    'M8.3 6.300C8.2 4.2 9.8 2.6 12 2.500' +
      'c2-.1 3.6 1.2 3.7 3 .1 1.8-1.2 2.7-3.2 2.700h-1.800c-1.4 0-2.3-.7-2.4-1.900Z',
  ],
] as const

/** The Cairn logo of three stacked stones. */
export function CairnLogo({ size = 24 }: { size?: number }) {
  return (
    <svg aria-hidden="true" width={size} height={size} viewBox="0 0 24 24" fill="currentColor">
      {LOGO_PATHS.map(([opacity, path]) => (
        <path key={path} opacity={opacity} d={path} />
      ))}
    </svg>
  )
}
