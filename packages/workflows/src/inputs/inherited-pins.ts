/** A child run reads the same data as the runs above it, so moving a step into a child does not change its input. */
import type { JsonValue, RunHead, Store } from '@celeriac/core'
import { idOf } from './dataset-pins.ts'

type Pins = RunHead['datasets']

/** The database adds such a pin to the topmost run whenever that run or a descendant writes a data set. */
const writtenPrefix = 'written:'

/** Returns a function that replaces a child's own data set pins with those it inherits. Ancestors are read once, if needed. */
export function createPinInheritance(
  parentId: string,
  store: Pick<Store, 'findRunHead'>,
): (own: Pins) => Promise<Pins> {
  let loading: Promise<ReadonlyMap<number, JsonValue>> | undefined
  return async (own) => {
    if (Object.keys(own).every((key) => idOf(key) === null)) return own
    const inherited = await (loading ??= loadInheritedPins(parentId, store))
    return Object.fromEntries(
      Object.entries(own).map(([key, pin]) => [key, inherited.get(idOf(key) ?? -1) ?? pin]),
    )
  }
}

/** A write takes precedence, then the nearest ancestor's pin. The parent is read too: the engine's copy lacks the writes. */
async function loadInheritedPins(
  parentId: string,
  store: Pick<Store, 'findRunHead'>,
): Promise<ReadonlyMap<number, JsonValue>> {
  const pins = new Map<number, JsonValue>()
  let head = await store.findRunHead(parentId)
  while (head !== null) {
    for (const [key, pin] of Object.entries(head.datasets)) {
      const isWritten = key.startsWith(writtenPrefix)
      const id = idOf(isWritten ? key.slice(writtenPrefix.length) : key)
      if (id !== null && (isWritten || !pins.has(id))) pins.set(id, pin)
    }
    head = head.parent === undefined ? null : await store.findRunHead(head.parent.runId)
  }
  return pins
}
