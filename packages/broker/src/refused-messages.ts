import type { OutgoingMessage } from '@celeriac/core'

const reasons = new WeakMap<OutgoingMessage, string>()

/** The message can never be published as it is: its outcome is `rejected`, and stays that. */
export const refuseForGood = (message: OutgoingMessage, reason: string): void =>
  void reasons.set(message, reason)

/**
 * Why a message whose outcome was `rejected` will never be taken, in the broker's words; null when it may be taken another
 * time, as by a queue that was full. Ask about the same object that was published.
 */
export const refusalOf = (message: OutgoingMessage): string | null => reasons.get(message) ?? null

const passingReasons = new WeakMap<OutgoingMessage, string>()

/** The message's outcome is `rejected`, but a later try may succeed. */
export const refuseForNow = (message: OutgoingMessage, reason: string): void =>
  void passingReasons.set(message, reason)

/** Why the broker last rejected a message that it may take later, with the remedy. Null if it gave no reason. */
export const passingRefusalOf = (message: OutgoingMessage): string | null =>
  passingReasons.get(message) ?? null
