import type { CallPlace, Delivery, LineEntry } from '@celeriac/core'
import type { LimitedCall } from './limited-call.ts'
import { encodeMessage } from './stored-call.ts'

/** A call as the store gets it. Its message is encoded only if it is read, which a call that starts at once may not need. */
export class FiledEntry implements LineEntry {
  // It is an own property, so that stores can spread it. All entries share the getter, because a new one is slow to make.
  static readonly #messageProperty: PropertyDescriptor = {
    enumerable: true,
    get(this: FiledEntry): string {
      return encodeMessage(this.#delivery)
    },
  }

  declare readonly message: string
  readonly id: string
  readonly line: string
  readonly delayMs: number
  readonly group: string
  readonly rank: number
  readonly note: string
  readonly generation: number
  readonly priority: number
  readonly hasCopy: boolean
  readonly isOrdered: boolean
  readonly #delivery: Delivery

  constructor(call: LimitedCall, place: CallPlace, hasCopy: boolean) {
    this.id = call.entryId
    this.line = place.line
    this.delayMs = place.delayMs
    this.group = place.group
    this.rank = place.rank
    this.note = place.note
    this.generation = call.note.entry?.generation ?? 0
    this.priority = call.priority
    this.hasCopy = hasCopy
    this.isOrdered = call.limits.orderKey !== null
    this.#delivery = call.task.deliveries[0]
    Object.defineProperty(this, 'message', FiledEntry.#messageProperty)
  }
}
