/** Converts between instants and the text of a `datetime-local` field, in the console's time zone instead of the browser's. */

export function toLocalText(at: number, timeZone: string): string {
  if (Number.isNaN(at)) return ''
  // Swedish writes dates in ISO order.
  const format = new Intl.DateTimeFormat('sv-SE', { timeZone, dateStyle: 'short', timeStyle: 'short' })
  return format.format(at).replace(' ', 'T')
}

/** Returns undefined for an incomplete time. */
export function fromLocalText(text: string, timeZone: string): string | undefined {
  const asUtc = Date.parse(`${text}Z`)
  // The second step corrects the offset near a change of daylight saving time.
  const correct = (guess: number): number => guess + asUtc - Date.parse(`${toLocalText(guess, timeZone)}Z`)
  const at = correct(correct(asUtc))
  return Number.isNaN(at) ? undefined : new Date(at).toISOString()
}
