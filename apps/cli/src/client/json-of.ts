/** Text that is not JSON gives undefined, which the caller's schema refuses like any other wrong value. */
export function jsonOf(text: string): unknown {
  try {
    return JSON.parse(text) as unknown
  } catch {
    return undefined
  }
}
