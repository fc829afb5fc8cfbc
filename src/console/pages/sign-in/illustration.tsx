/** A stone in the illustration: its centre, half width and half height. */
type Stone = readonly [x: number, y: number, width: number, height: number]

const PILE: readonly Stone[] = [
  [500, 868, 176, 38],
  [486, 798, 136, 33],
  [514, 735, 112, 31],
  [495, 680, 82, 25],
  [509, 634, 56, 22],
  [501, 597, 32, 16],
]

/** The y position and colour tone of each hill. */
const HILLS = [
  [560, 5],
  [690, 9],
  [815, 15],
] as const

const POINTS = 20

/** The illustration of a cairn in front of hills on the sign-in page. */
export function SignInIllustration() {
  return (
    <svg viewBox="0 0 1000 1000" preserveAspectRatio="xMidYMax slice">
      <circle cx={690} cy={430} r={62} fill={tone(9)} />
      {HILLS.map(([y, part], i) => (
        <path key={y} fill={tone(part)} d={hill(y, i)} />
      ))}
      <ellipse cx={505} cy={906} rx={190} ry={9} fill={tone(30)} />
      {PILE.map((stone, i) => {
        const [x, y, width, height] = stone
        const line = outline(stone, i + 1)
        const light = outline([x - width * 0.04, y - height * 0.42, width * 1.03, height], i + 1)
        return (
          <g key={y}>
            <clipPath id={`stone${i}`}>
              <path d={line} />
            </clipPath>
            <path fill={themedTone(52 + i * 5, 22 + i * 3)} d={line} />
            <path
              clip-path={`url(#stone${i})`}
              fill={themedTone(36 + i * 5, 36 + i * 6)}
              d={light}
            />
          </g>
        )
      })}
    </svg>
  )
}

function tone(part: number): string {
  return `color-mix(in srgb, var(--accent) ${part}%, var(--far))`
}

function themedTone(light: number, dark: number): string {
  return `light-dark(${tone(light)}, ${tone(dark)})`
}

function hill(y: number, i: number): string {
  const first = `${-140 + i * 90} ${y - 80} ${200 - i * 70} ${y + 80} ${440 + i * 50} ${y}`
  return `M-400 ${y + 50}C${first}S${820 + i * 60} ${y - 70} 1400 ${y + 30}V1400H-400Z`
}

/** Returns a smooth SVG path around a flat, irregular oval. */
function outline([x, y, width, height]: Stone, seed: number): string {
  const point = (i: number): readonly [number, number] => {
    const angle = (i / POINTS) * Math.PI * 2
    const c = Math.cos(angle)
    const s = Math.sin(angle)
    const uneven =
      1 + 0.05 * Math.sin(angle + seed * 2.1) + 0.035 * Math.sin(2 * angle + seed * 1.3)
    return [
      x + Math.sign(c) * Math.abs(c) ** 0.8 * width * uneven,
      y + Math.sign(s) * Math.abs(s) ** 0.8 * height * (s > 0 ? 0.96 : uneven),
    ]
  }
  const curves = Array.from({ length: POINTS }, (_, i) => {
    const [[ax, ay], [px, py], [nx, ny], [bx, by]] = [
      point(i - 1),
      point(i),
      point(i + 1),
      point(i + 2),
    ] as const
    const bends = [px + (nx - ax) / 6, py + (ny - ay) / 6, nx - (bx - px) / 6, ny - (by - py) / 6]
    return `C${[...bends, nx, ny].map((value) => value.toFixed(1)).join(' ')}`
  })
  const [left, top] = point(0)
  return `M${left.toFixed(1)} ${top.toFixed(1)}${curves.join('')}Z`
}
