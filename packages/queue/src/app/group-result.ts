import {
  joinValues,
  readyStates,
  taskIdsOf,
  type ResultTuple,
  type TaskMeta,
  type TaskValue,
} from '@celeriac/celery'
import { listRevokedIds } from '../canvas/flow-ids.ts'
import { completions, type WaitOptions } from '../result/completions.ts'
import type { AnyResult, GetOptions, ResultAccess, RevokeOptions } from './any-result.ts'
import { valueOfMeta, AsyncResult } from './async-result.ts'

/** The results of a group, in the order of its members. Has no `then`, as `AsyncResult` has none. */
export class GroupResult<Value = unknown> implements AnyResult<Value> {
  readonly id: string
  readonly results: readonly AnyResult[]
  readonly parent: AnyResult | null
  readonly #access: ResultAccess
  readonly #ignored: ReadonlySet<string>

  constructor(
    id: string,
    results: readonly AnyResult[],
    access: ResultAccess,
    parent: AnyResult | null = null,
    ignored: ReadonlySet<string> = new Set(),
  ) {
    this.id = id
    this.results = results
    this.parent = parent
    this.#access = access
    this.#ignored = ignored
  }

  /** Ids of all tasks, those of nested groups among them. */
  get taskIds(): readonly string[] {
    return taskIdsOf(this.toJSON())
  }

  /** Those whose results are stored: nobody hears of the others. */
  get #heard(): readonly string[] {
    return this.taskIds.filter((taskId) => !this.#ignored.has(taskId))
  }

  /**
   * Waits for all members and gives what they returned, in their order; null for one whose result is ignored.
   * @throws TaskError of the first member that fails, at once; ResultTimeoutError; the reason of the signal
   */
  async get(options: GetOptions = {}): Promise<Value> {
    const values = new Map<string, unknown>()
    const backend = await this.#access.backend()
    for await (const meta of completions(backend, this.#heard, options))
      values.set(meta.task_id, valueOfMeta(meta, options))
    return joinValues(this.toJSON(), (taskId) => (values.get(taskId) ?? null) as TaskValue) as Value
  }

  /** Each task as it ends: its id, and what it returned, or the error it failed with. */
  async *asCompleted(
    options: WaitOptions = {},
  ): AsyncGenerator<readonly [taskId: string, value: unknown], void> {
    const backend = await this.#access.backend()
    for await (const meta of completions(backend, this.#heard, options))
      yield [meta.task_id, valueOfMeta(meta, { propagate: false })]
  }

  /** Tasks that have succeeded. */
  async completedCount(): Promise<number> {
    return (await this.#metas()).filter(({ status }) => status === 'SUCCESS').length
  }

  /** Whether all have ended. */
  async ready(): Promise<boolean> {
    return (await this.#metas()).filter(({ status }) => readyStates.has(status)).length === this.#heard.length
  }

  async successful(): Promise<boolean> {
    return (await this.completedCount()) === this.#heard.length
  }

  /** Whether any has failed. */
  async failed(): Promise<boolean> {
    return (await this.#metas()).some(({ status }) => status === 'FAILURE')
  }

  /** The members. */
  children(): Promise<readonly AnyResult[]> {
    return Promise.resolve(this.results)
  }

  revoke({ flow, ...options }: RevokeOptions = {}): Promise<void> {
    return this.#access.revoke(listRevokedIds(this.toJSON(), flow), options)
  }

  async forget(): Promise<void> {
    const backend = await this.#access.backend()
    await backend.forget(this.taskIds)
    await this.parent?.forget()
  }

  /** Keeps the group for `app.restoreGroup`. @throws AppError CONFIG_RESULT_BACKEND */
  async save(): Promise<void> {
    await (await this.#access.backend()).saveGroup(this.id, this.toJSON())
  }

  /** Undoes `save`. */
  async delete(): Promise<void> {
    await (await this.#access.backend()).forgetGroup(this.id)
  }

  toJSON(): ResultTuple {
    return [[this.id, this.parent?.toJSON() ?? null], this.results.map((result) => result.toJSON())]
  }

  async #metas(): Promise<readonly TaskMeta[]> {
    return [...(await (await this.#access.backend()).find(this.#heard)).values()]
  }
}

/** The result that Celery writes as a tuple. `ignored`: ids of tasks whose results nobody stores. */
export function resultOfTuple(
  [[id, parent], members]: ResultTuple,
  access: ResultAccess,
  ignored?: ReadonlySet<string>,
): AnyResult {
  const before = parent === null ? null : resultOfTuple(parent, access, ignored)
  if (members === null) return new AsyncResult(id, access, before, ignored?.has(id))
  return new GroupResult(
    id,
    members.map((member) => resultOfTuple(member, access, ignored)),
    access,
    before,
    ignored,
  )
}
