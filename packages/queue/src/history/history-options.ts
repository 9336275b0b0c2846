import type { TaskObject, TaskValue } from '@celeriac/celery'
import { z } from 'zod'

/** How calls are recorded in the task history. */
export interface HistoryOptions {
  /** First-try successes that are recorded per second, process and task name. Other outcomes always are. @default 100 */
  readonly sample?: number | 'all'
  /** Names of parameters and keys, at any depth and in any case, whose values are never recorded. @default none */
  readonly redact?: readonly string[]
}

const redactedName = z
  .string()
  .min(1)
  .regex(/^[^.*]*$/, "redact takes names, not paths or patterns: 'number' hides pay.number at any depth")

export const historyOptionsSchema = z.union([
  z.literal(false),
  z.strictObject({
    sample: z
      .custom(
        (value) => value === 'all' || (Number.isSafeInteger(value) && (value as number) >= 0),
        "sample must be a whole number per second, or 'all'",
      )
      .optional(),
    redact: z.array(redactedName, 'redact must be a list of names').optional(),
  }),
])

interface TaskSettings {
  readonly history?: HistoryOptions | false | undefined
  readonly sensitive?: boolean | undefined
}

/** The options of an application that concern the history. @internal */
export interface HistorySettings {
  readonly history?: HistoryOptions | false | undefined
  readonly taskDefaults?: TaskSettings | undefined
}

interface KnownTask {
  readonly options: TaskSettings & { readonly tags?: (args: never) => unknown }
  readonly parameterNames?: readonly string[]
  readonly isPositional?: boolean
  /** Fits the arguments to the parameters. */
  check?(args: readonly TaskValue[], kwargs: TaskObject): unknown
  /** Parses them too. */
  read?(args: readonly TaskValue[], kwargs: TaskObject): unknown
}

export interface KnownTasks {
  find(name: string): KnownTask | null
}

/** The options of a task and of its application, combined. */
export interface HistoryPolicy {
  readonly isDeclared: boolean
  /** The task is declared in TypeScript, so its values are shown as JavaScript. */
  readonly isJavaScript: boolean
  readonly isRecorded: boolean
  readonly isSensitive: boolean
  readonly perSecond: number
  /** In lower case. */
  readonly redact: ReadonlySet<string>
  readonly parameterNames: readonly string[]
  readonly task: KnownTask | null
  readonly hasTags: boolean
}

const defaultSample = 100

export class HistoryPolicies {
  /** Applies to tasks that this program does not declare. */
  readonly undeclared: HistoryPolicy
  readonly #settings: HistorySettings
  readonly #tasks: KnownTasks
  readonly #byName = new Map<string, HistoryPolicy>()

  constructor(settings: HistorySettings, tasks: KnownTasks) {
    this.#settings = settings
    this.#tasks = tasks
    this.undeclared = this.#combine(null)
  }

  of(name: string): HistoryPolicy {
    let policy = this.#byName.get(name)
    if (policy !== undefined) return policy
    const task = this.#tasks.find(name)
    if (task === null) return this.undeclared
    this.#byName.set(name, (policy = this.#combine(task)))
    return policy
  }

  /** The task's setting takes precedence, but the lists of `redact` add up: an override must not expose a value. */
  #combine(task: KnownTask | null): HistoryPolicy {
    const { history, taskDefaults } = this.#settings
    const levels = [task?.options.history, taskDefaults?.history, history].filter(
      (each) => each !== undefined,
    )
    const options = levels.filter((each) => each !== false)
    const sample = options.find((each) => each.sample !== undefined)?.sample ?? defaultSample
    return {
      isDeclared: task !== null,
      isJavaScript: task?.check !== undefined,
      isRecorded: levels[0] !== false,
      isSensitive: task?.options.sensitive ?? taskDefaults?.sensitive ?? false,
      perSecond: sample === 'all' ? Infinity : sample,
      redact: new Set(options.flatMap(({ redact = [] }) => redact.map((key) => key.toLowerCase()))),
      parameterNames: task?.parameterNames ?? [],
      task,
      hasTags: task?.options.tags !== undefined,
    }
  }
}
