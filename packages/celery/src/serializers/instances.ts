/** Instances of classes are sent as `JSON.stringify` sends them, by every serializer. */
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
