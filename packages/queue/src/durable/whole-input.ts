/** The input of a durable call whose schema is not an object or a tuple of zod 4, and so can only be parsed as a whole. */
import { decodeJson, encodeJson, type TaskObject, type TaskValue } from '@celeriac/celery'
import type { TaskArguments } from '../app/task-arguments.ts'
import { andThen, type MaybePromise } from '../app/task-schema.ts'
import { digest } from './journal-records.ts'
import { merge, type InputKeeper, type RestoredInput } from './kept-input.ts'
import type { KeptInput } from './step-protocol.ts'
import { applyChanges, fieldOf, findChanges } from './value-changes.ts'

/** The whole input is kept as the one field with this name. */
const whole = ''

export class WholeInput implements InputKeeper {
  readonly digest: string
  readonly #arguments: TaskArguments
  readonly #text: string

  constructor(taskArguments: TaskArguments, args: readonly TaskValue[], kwargs: TaskObject) {
    this.#arguments = taskArguments
    this.#text = encodeJson([args, kwargs], { nonFinite: 'write' })
    this.digest = digest(this.#text)
  }

  keep(value: unknown): KeptInput {
    const names = this.#arguments.parameters.named.map(({ name }) => name)
    return {
      digest: this.digest,
      names,
      fields: { [whole]: { shape: '', changes: findChanges(this.#bind(), value) } },
    }
  }

  /** The schema runs again, for class instances and for fields that a deploy has added. Kept values take precedence. */
  restore(kept?: KeptInput): MaybePromise<RestoredInput> {
    const changes = kept?.fields[whole]?.changes
    const value = changes && applyChanges(this.#bind(), changes)
    return andThen(this.#arguments.parseBound(this.#bind()), ({ data, error }) => {
      if (error === undefined) {
        const merged = merge(value, data)
        const hasGrown = findChanges(value, merged).some(([, kind]) => kind !== 'opaque')
        return { value: merged, problems: [], isChanged: changes === undefined || hasGrown }
      }
      // A refinement cannot fail a call that has started, but a field that it has never had can.
      const isWhole = changes?.every(([, kind]) => kind !== 'opaque') === true
      const problems = error.issues
        .filter(({ path }) => !isWhole || path.map(String).reduce(fieldOf, value) === undefined)
        .map(({ path, message }) => ({ path: String(path[0] ?? ''), message }))
      return { value: value ?? this.#bind(), problems, isChanged: false }
    })
  }

  #bind(): unknown {
    return this.#arguments.bind(...(decodeJson(this.#text) as [TaskValue[], TaskObject]))
  }
}
