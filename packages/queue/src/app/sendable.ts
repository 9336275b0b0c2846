import { isTaskObject, type TaskObject, type TaskValue } from '@celeriac/celery'

/**
 * An object whose fields are sent. Unlike `TaskObject` it needs no index signature, so interfaces and classes fit.
 * Functions, maps, sets and promises do not.
 */
export type SendableObject = object & {
  readonly [Symbol.toStringTag]?: never
  readonly [Symbol.hasInstance]?: never
}

/** A value that a program may pass. It arrives as a `TaskValue`. */
export type Sendable = TaskValue | SendableObject

/** Named arguments. A list is excluded, because it belongs in `args`. */
export type SendableKwargs = TaskObject | (SendableObject & { readonly [Symbol.iterator]?: never })

/** The serializer checks the values, and names the place of one that cannot be sent. */
export const asArguments = (
  args: readonly Sendable[],
  kwargs: SendableKwargs,
): { readonly args: readonly TaskValue[]; readonly kwargs: TaskObject } => ({
  args: args as readonly TaskValue[],
  kwargs: isTaskObject(kwargs) ? kwargs : (fieldsOf(kwargs) as TaskObject),
})

/** Named arguments must be a plain object. Anything that is not an instance stays as it is, and is refused later. */
function fieldsOf(given: object): unknown {
  if (Object.prototype.toString.call(given) !== '[object Object]') return given
  return 'toJSON' in given && typeof given.toJSON === 'function' ? given.toJSON() : { ...given }
}
