/** Instances of classes are sent as `JSON.stringify` sends them, by every serializer. */
import { decodeExact, ExactNumber, floatForm } from '@celeriac/core'
import { unwritable } from './limits.ts'

export const hasToJson = (value: object): value is { toJSON(): unknown } =>
  'toJSON' in value && typeof value.toJSON === 'function'

/**
 * Refuses objects such as a Map, an Error or a Promise, whose content is not in their own fields and would be lost.
 * The tag also recognizes plain objects of another realm, which Jest creates.
 */
export function assertHasFields(value: object, path: string): void {
  if (Object.prototype.toString.call(value) !== '[object Object]')
    throw unwritable(`a ${value.constructor?.name ?? 'module'} cannot be sent`, path)
}

/** A float such as 1.0, which a plain number would turn into an integer. */
export const isExactFloat = (value: unknown): value is ExactNumber =>
  value instanceof ExactNumber && (value.form === 'float' || value.form === 'negative_zero')

export const keepFloat = (value: number): number => decodeExact({ value, form: floatForm(value) })
