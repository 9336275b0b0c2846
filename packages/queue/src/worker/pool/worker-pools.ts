import type { Isolation, RegisteredTask } from '../plain/app/registered-task.ts'
import { InlinePool } from './inline-pool.ts'
import type { TaskPool } from './task-pool.ts'

/** A worker's pools, one for each isolation. */
export class WorkerPools {
  readonly all: readonly TaskPool[]
  readonly #byIsolation: ReadonlyMap<Isolation, TaskPool>
  readonly #default: Isolation

  constructor({
    pools = [],
    isolation = 'inline',
  }: {
    readonly pools?: readonly TaskPool[]
    readonly isolation?: Isolation
  }) {
    this.#byIsolation = new Map([new InlinePool(), ...pools].map((pool) => [pool.isolation, pool]))
    this.all = [...this.#byIsolation.values()]
    this.#default = isolation
  }

  find({ options }: RegisteredTask): TaskPool {
    const pool =
      this.#byIsolation.get(options.isolation ?? this.#default) ?? this.#byIsolation.get(this.#default)
    if (pool === undefined) throw new TypeError('a worker has the pool of its isolation')
    return pool
  }
}
