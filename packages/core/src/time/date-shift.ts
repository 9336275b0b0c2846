/** The `minus_3d` of `run.due_date.minus_3d`. Dates move by calendar days, and times by exact spans in UTC. */
const unitMs: Readonly<Record<string, number>> = { w: 604_800_000, d: 86_400_000, h: 3_600_000, m: 60_000 }

export interface DateShift {
  readonly ms: number
  /** The part that follows the shift, such as `year`. */
  readonly part: string | undefined
}

/** Returns null unless the part of a reference begins with a shift. */
export function parseDateShift(written: string | undefined): DateShift | null {
  const [, sign, count, unit = '', part] =
    /^(minus|plus)_(\d{1,4})([wdhm])(?:\.(\w+))?$/.exec(written ?? '') ?? []
  if (sign === undefined) return null
  return { ms: (sign === 'minus' ? -1 : 1) * Number(count) * (unitMs[unit] ?? 0), part }
}

/** A date stays a date. Returns undefined beyond the years that have four digits. */
export function shiftDate(iso: string, { ms }: DateShift): string | undefined {
  // oxlint-disable-next-line no-restricted-globals -- This only converts, and reads no clock.
  const moved = new Date(Date.parse(iso) + ms)
  if (!(moved.getUTCFullYear() >= 1 && moved.getUTCFullYear() <= 9_999)) return undefined
  return iso.includes('T') ? moved.toISOString() : moved.toISOString().slice(0, 10)
}
