/** Decimals, times of day and durations of a flat Parquet column, which the library rounds or leaves as ticks. */
import type { SchemaElement } from 'hyparquet'

type Stored = number | bigint | Uint8Array

const unitDigits = { MILLIS: 3, MICROS: 6, NANOS: 9 } as const

/** Null for a column whose values need no converting. `durationDigits` is given for a column of durations. */
export function findConverter(
  { converted_type: converted, logical_type: logical, scale = 0 }: SchemaElement,
  durationDigits: number | undefined,
): ((value: Stored) => number | string) | null {
  if (converted === 'DECIMAL') return (value) => formatDecimal(toBigInt(value), scale)
  if (durationDigits !== undefined) return (value) => formatClock(toBigInt(value), durationDigits, 1)
  const legacyUnit = converted === 'TIME_MILLIS' ? 'MILLIS' : converted === 'TIME_MICROS' ? 'MICROS' : null
  const unit = logical?.type === 'TIME' ? logical.unit : legacyUnit
  return unit === null ? null : (value) => formatClock(toBigInt(value), unitDigits[unit], 2)
}

const toBigInt = (value: Stored): bigint =>
  value instanceof Uint8Array
    ? BigInt.asIntN(8 * value.length, BigInt(`0x0${Buffer.from(value).toString('hex')}`))
    : BigInt(value)

function splitAtPoint(ticks: bigint, digits: number): { sign: string; whole: bigint; fraction: string } {
  const [size, unit] = [ticks < 0n ? -ticks : ticks, 10n ** BigInt(digits)]
  const fraction = `.${String(size % unit).padStart(digits, '0')}`.replace(/\.?0+$/, '')
  return { sign: ticks < 0n ? '-' : '', whole: size / unit, fraction }
}

/** A number if that keeps every digit, and text otherwise. */
function formatDecimal(unscaled: bigint, scale: number): number | string {
  const { sign, whole, fraction } = splitAtPoint(unscaled, scale)
  const text = `${sign}${whole}${fraction}`
  const digits = `${whole}${fraction}`.replace('.', '').replace(/^0+/, '')
  const isExact = digits.length <= 15 || (String(Number(text)) === text && whole <= Number.MAX_SAFE_INTEGER)
  return isExact ? Number(text) : text
}

function formatClock(ticks: bigint, digits: number, hourDigits: number): string {
  const { sign, whole, fraction } = splitAtPoint(ticks, digits)
  const [minutes, seconds] = [(whole / 60n) % 60n, whole % 60n].map((part) => String(part).padStart(2, '0'))
  return `${sign}${String(whole / 3_600n).padStart(hourDigits, '0')}:${minutes}:${seconds}${fraction}`
}
