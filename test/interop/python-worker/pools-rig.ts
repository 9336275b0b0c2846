import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, vi } from 'vitest'
import type { BrokerKind } from '../stock-celery.ts'
import type { Play } from './comparison.ts'
import { patiently, useProbes } from './probe-rig.ts'

/** The application of `pools.py`, with ways to call its tasks and to read the files that they write. */
export async function usePools(broker: BrokerKind, play: Partial<Play> = {}) {
  const probes = await useProbes(broker, play)
  const { app, folder } = probes
  const send = (taskId: string, task: string, args: (string | number)[] = [], options = {}) =>
    app.sendTask(task, args, {}, { taskId, ...options })
  const call = async (...given: Parameters<typeof send>) =>
    (await send(...given)).get({ timeout: 120 }).catch(String)
  const waitForFile = (name: string) =>
    vi.waitFor(() => expect(existsSync(join(folder, name))).toBe(true), patiently)
  const readFile = (name: string) =>
    vi.waitUntil(() => existsSync(join(folder, name)) && readFileSync(join(folder, name), 'utf8'), patiently)
  const start = (args: readonly string[], POOLS_CASE = '') =>
    probes.start(['-A', 'pools', ...args], { POOLS_CASE })
  return { ...probes, start, send, call, waitForFile, readFile }
}
