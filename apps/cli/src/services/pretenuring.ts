import { setFlagsFromString } from 'node:v8'

/**
 * Keeps V8 from allocating a worker's tasks in the old generation.
 *
 * The first prefetched tasks all survive a collection, so V8 takes their kind of object for long-lived from then on.
 * Each finished task then stays in memory until a full collection.
 *
 * V8 rejects cached code while a flag differs. Call this only in a process that runs without a bundle.
 */
export function turnOffPretenuring(): void {
  setFlagsFromString('--no-allocation-site-pretenuring')
}
