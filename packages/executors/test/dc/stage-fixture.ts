import { artifactLayout, fileUrlOf } from '@celeriac/artifacts'
import type { JsonObject, OperatorAttempt } from '@celeriac/core'
import { newId, silentLogger } from '@celeriac/runtime'
import { hearingListener, operatorAttempts } from '@celeriac/testkit'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished } from 'vitest'
import { createDcExecutor } from '../../src/index.ts'
import { processDriver, python } from './process-driver.ts'

export const quick = { algoName: 'algo_local_test_sleep', params: { seconds: 0, lines: 2 } }
export const endless = { algoName: 'algo_local_test_sleep', params: { seconds: 600, lines: 1 } }
export const crash = (mode: string) => ({ algoName: 'algo_local_test_crash', params: { mode } })
export const succeeded = { status: 'succeeded' }

export async function setupStages(settings: { stages?: boolean } = {}) {
  const directory = await mkdtemp(join(tmpdir(), 'celeriac-stage-'))
  const root = fileUrlOf(directory)
  const driver = processDriver(directory)
  onTestFinished(async () => {
    for (const id of driver.jobs.keys()) await driver.stop(id)
    await rm(directory, { recursive: true, force: true, maxRetries: 5 })
  })
  const base = operatorAttempts(root).succeeding()
  const attemptOf = (
    operatorId: string,
    work: { algoName: string; params: JsonObject },
    next: string[] = [],
    attempt = 1,
  ): OperatorAttempt => ({
    ...base,
    ...work,
    operatorId,
    attempt,
    attemptId: newId(),
    outputPrefix: artifactLayout(root).attemptPrefix({ runId: base.runId, operatorId, attempt }),
    workKey: `1.${attempt - 1}.0`,
    stage: { id: 'a', next },
  })
  const worker = () => {
    const executor = createDcExecutor({
      platforms: [{ name: 'cluster', kind: 'spark', url: 'http://127.0.0.1', ...settings }],
      driverOf: () => driver,
      python: { command: python, env: {} },
      createPool: () => expect.unreachable(),
      logger: silentLogger(),
      timing: { shortestPauseMs: 20, longestPauseMs: 100, successorMs: 0 },
    })
    onTestFinished(() => executor.stop())
    return (attempt: OperatorAttempt) => {
      const listener = hearingListener()
      const { outcome } = executor.run(attempt, listener)
      const ends = (how: 'cancel' | 'handBack') => {
        executor[how]?.(attempt.attemptId, 'enough')
        return outcome
      }
      return { outcome, listener, ends }
    }
  }
  const states = () => [...driver.jobs.values()].map(({ state }) => state)
  return { driver, attemptOf, worker, states }
}
