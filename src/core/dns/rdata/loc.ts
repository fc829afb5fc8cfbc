import { u32 } from '../../../kernel/bytes.ts'
import { FIELD_SIZE, type FieldCodec } from './field-codec.ts'
import { shorten, zoneSyntaxError, type TokenReader } from './token-reader.ts'
import { joinOctets } from './wire.ts'

/** Thousandths of an arc second per degree. */
const DEGREE = 3_600_000
/** The value that encodes 0° latitude or longitude in a LOC record. */
const ZERO_ARC = 2 ** 31
/**
 * Wire value of altitude 0. Altitudes are measured in centimetres from 100 km below the reference
 * ellipsoid.
 */
const ZERO_ALTITUDE = 10_000_000
/** Default size and precisions of a LOC record, in centimetres (RFC 1876 §3). */
const SIZES: readonly (readonly [label: string, centimetres: number])[] = [
  ['size', 100],
  ['horizontal precision', 1_000_000],
  ['vertical precision', 1000],
]

/** RDATA of a LOC record, a geographic location (RFC 1876). */
export const locData: FieldCodec = {
  size: FIELD_SIZE.REST,
  parse: (fields) => {
    const latitude = takeArc(fields, 'latitude', 90, 'NS')
    const longitude = takeArc(fields, 'longitude', 180, 'EW')
    const altitude = takeMetres(fields, 'altitude', -100_000, 42_849_672.95) + ZERO_ALTITUDE
    const sizes = SIZES.map(([label, centimetres]) =>
      packSize(fields.hasMore ? takeMetres(fields, label, 0, 90_000_000) : centimetres),
    )
    return joinOctets([[0, ...sizes], u32(latitude), u32(longitude), u32(altitude)])
  },
  format: (reader) => {
    if (reader.u8() !== 0) throw zoneSyntaxError('LOC version must be 0')
    const sizes = SIZES.map(() => formatSize(unpackSize(reader.u8())))
    const latitude = formatArc(reader.u32(), 90, 'NS')
    const longitude = formatArc(reader.u32(), 180, 'EW')
    const altitude = formatMetres(reader.u32() - ZERO_ALTITUDE)
    return [latitude, longitude, altitude, ...sizes].join(' ')
  },
}

/** Parses a latitude or longitude such as `42 21 54.123 N`. Minutes and seconds are optional. */
function takeArc(
  fields: TokenReader,
  label: string,
  degreesMax: number,
  hemispheres: string,
): number {
  const parts: number[] = []
  const limits = [degreesMax, 59, 59.999]
  for (;;) {
    const { text } = fields.take(label)
    const side = hemispheres.indexOf(text.toUpperCase())
    if (text.length === 1 && side >= 0 && parts.length > 0) {
      const [degrees = 0, minutes = 0, seconds = 0] = parts
      const arc = degrees * DEGREE + minutes * 60_000 + Math.round(seconds * 1000)
      if (arc > degreesMax * DEGREE)
        throw zoneSyntaxError(`${label} is more than ${degreesMax} degrees`)
      return side === 0 ? ZERO_ARC + arc : ZERO_ARC - arc
    }
    const pattern = parts.length === 2 ? /^\d{1,2}(?:\.\d{0,3})?$/ : /^\d{1,3}$/
    const limit = limits[parts.length] ?? -1
    if (!pattern.test(text) || Number(text) > limit) {
      throw zoneSyntaxError(
        `${label} must have the form 42 21 54.5 ${hemispheres.charAt(0)}, got "${shorten(text)}"`,
      )
    }
    parts.push(Number(text))
  }
}

/** Parses a distance in metres, with an optional `m` suffix, and returns it in centimetres. */
function takeMetres(fields: TokenReader, label: string, min: number, max: number): number {
  const { text } = fields.take(label)
  const match = /^(-?\d{1,8}(?:\.\d{0,2})?)m?$/i.exec(text)
  const metres = Number(match?.[1] ?? Number.NaN)
  if (metres >= min && metres <= max) return Math.round(metres * 100)
  throw zoneSyntaxError(`${label} must be ${min} to ${max} metres, got "${shorten(text)}"`)
}

/** Encodes a size as one digit and a power of ten, four bits each. Further digits are truncated. */
function packSize(centimetres: number): number {
  let digit = centimetres
  let power = 0
  for (; digit > 9; power++) digit = Math.floor(digit / 10)
  return (digit << 4) | power
}

function unpackSize(octet: number): number {
  const digit = octet >> 4
  const power = octet & 15
  if (digit > 9 || power > 9 || (digit === 0 && power > 0))
    throw zoneSyntaxError('LOC has an invalid size')
  return digit * 10 ** power
}

function formatArc(value: number, degreesMax: number, hemispheres: string): string {
  const arc = Math.abs(value - ZERO_ARC)
  if (arc > degreesMax * DEGREE) throw zoneSyntaxError(`LOC has more than ${degreesMax} degrees`)
  const seconds = ((arc % 60_000) / 1000).toFixed(3)
  const minutes = Math.floor(arc / 60_000) % 60
  const side = value >= ZERO_ARC ? hemispheres.charAt(0) : hemispheres.charAt(1)
  return `${Math.floor(arc / DEGREE)} ${minutes} ${seconds} ${side}`
}

function formatSize(centimetres: number): string {
  return centimetres % 100 === 0 ? `${centimetres / 100}m` : formatMetres(centimetres)
}

function formatMetres(centimetres: number): string {
  return `${(centimetres / 100).toFixed(2)}m`
}
