import { z } from 'zod'
import { startCeleryClient, type Commands, type Place } from './subjects.ts'
import type { PeerProcess } from './peer-process.ts'

/** Python's side of the measurements: see `python/celery_bench.py`. */
export class CeleryClient {
  readonly #process: PeerProcess

  constructor(place: Place, commands: Commands) {
    this.#process = startCeleryClient(place, commands)
  }

  /** Seconds that these calls took, from the first one to the last one's end. */
  flow(tasks: number, warmUp: number): Promise<number> {
    return this.#process.ask({ do: 'flow', tasks, warm_up: warmUp }, z.number())
  }

  /** Milliseconds of each call. */
  latency(calls: number, warmUp: number): Promise<readonly number[]> {
    return this.#process.ask({ do: 'latency', calls, warm_up: warmUp }, z.array(z.number()))
  }

  stop(): Promise<void> {
    return this.#process.stop()
  }
}
