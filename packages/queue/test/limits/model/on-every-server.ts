import { afterAll, describe, it, vi } from 'vitest'
import { checkSeed } from './check-seed.ts'
import { onServers, serverKinds, type ServerKind } from './server-subject.ts'
import { WorkerProcesses } from './worker-processes.ts'

/** Declares a test for each seed on each kind of server. A scenario mostly waits, so three run side by side. */
export function describeServers(seedsOf: (kind: ServerKind) => readonly number[]): void {
  vi.setConfig({ maxConcurrency: 3 })
  const processes = new WorkerProcesses()
  afterAll(() => processes.close())
  describe.concurrent.each(serverKinds)('%s', (kind) => {
    it.each(seedsOf(kind))('follows the reference model with seed %i', (seed) =>
      checkSeed(onServers(kind, processes), seed),
    )
  })
}
