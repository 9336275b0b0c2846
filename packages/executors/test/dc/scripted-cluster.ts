import { artifactLayout, fileUrlOf, JobFolder } from '@celeriac/artifacts'
import { AppError, type OperatorAttempt } from '@celeriac/core'
import { createMetrics, silentLogger } from '@celeriac/runtime'
import { hearingListener, operatorAttempts } from '@celeriac/testkit'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished } from 'vitest'
import type { ComputeDriver, JobOutput, JobRequest, JobStatus, Room } from '../../src/dc/driver.ts'
import { createDcExecutor } from '../../src/index.ts'

export const result = { outputs: {}, metrics: { auc: 0.75 }, compat: [] }

/** A platform that runs nothing: tests set the states of its jobs. Like Spark, it has no key against doubles. */
export class ScriptedCluster implements ComputeDriver {
  readonly jobs: { readonly attemptId: string; state: JobStatus['state']; output: string }[] = []
  places = 10
  isAway = false
  /** Runs when a job has arrived and before that is answered. */
  onSubmit: () => Promise<void> = async () => {}

  async describe(): Promise<string> {
    this.#reach()
    return 'scripted'
  }

  async room(): Promise<Room> {
    this.#reach()
    const busy = this.jobs.filter(({ state }) => state === 'running').length
    return busy < this.places ? { fits: 'now' } : { fits: 'later', reason: 'all is taken' }
  }

  async submit({ attemptId }: JobRequest): Promise<string> {
    this.#reach()
    const id = String(this.jobs.push({ attemptId, state: 'running', output: '' }) - 1)
    await this.onSubmit()
    this.#reach()
    return id
  }

  async adopt(attemptId: string): Promise<string | null> {
    this.#reach()
    const index = this.jobs.findIndex((job) => job.attemptId === attemptId)
    return index < 0 ? null : String(index)
  }

  async status(id: string): Promise<JobStatus> {
    this.#reach()
    return { state: this.jobs[Number(id)]!.state }
  }

  async logs(id: string, offset: number): Promise<JobOutput> {
    this.#reach()
    const { output } = this.jobs[Number(id)]!
    return { text: output.slice(offset), offset: output.length }
  }

  async stop(id: string): Promise<void> {
    this.#reach()
    this.jobs[Number(id)]!.state = 'stopped'
  }

  async close(): Promise<void> {}

  #reach(): void {
    if (this.isAway) throw new AppError('EXECUTOR_UNAVAILABLE', 'nobody answers')
  }
}

/** A cluster, an artifact store, and as many workers on them as a test wants. */
export async function setup(silenceMs = 600_000) {
  const directory = await mkdtemp(join(tmpdir(), 'celeriac-dc-'))
  onTestFinished(() => rm(directory, { recursive: true, force: true, maxRetries: 5 }))
  const root = fileUrlOf(directory)
  const cluster = new ScriptedCluster()
  const newAttempt = (): OperatorAttempt => ({ ...operatorAttempts(root).succeeding(), workKey: '1.0' })
  const first = newAttempt()
  const second = {
    ...first,
    attempt: 2,
    attemptId: 'second',
    outputPrefix: artifactLayout(root).attemptPrefix({ ...first, attempt: 2 }),
  }
  /** Does what the job of an attempt does when its operator succeeds. */
  const finish = async (attempt: OperatorAttempt): Promise<void> => {
    await new JobFolder(attempt).write('outcome', JSON.stringify({ result }))
    for (const job of cluster.jobs) if (job.attemptId === attempt.attemptId) job.state = 'finished'
  }
  return {
    cluster,
    first,
    second,
    folder: new JobFolder(first),
    newAttempt,
    finish,
    worker: () => workerOn(cluster, silenceMs),
  }
}

function workerOn(cluster: ScriptedCluster, silenceMs: number) {
  const metrics = createMetrics({ processMetrics: false })
  const executor = createDcExecutor({
    platforms: [{ name: 'big', kind: 'spark', url: 'http://127.0.0.1' }],
    driverOf: () => cluster,
    python: { command: 'python3', env: {} },
    createPool: () => expect.unreachable(),
    logger: silentLogger(),
    metrics,
    timing: { shortestPauseMs: 2, longestPauseMs: 10, probeEveryMs: 10, successorMs: 0, silenceMs },
  })
  onTestFinished(() => executor.stop())
  const run = (attempt: OperatorAttempt) => {
    const listener = hearingListener()
    const { outcome } = executor.run(attempt, listener)
    return {
      outcome,
      listener,
      reaches: (state: string) =>
        expect.poll(() => listener.progress.at(-1)?.job?.state, { interval: 5 }).toBe(state),
      ends: (how: 'cancel' | 'handBack') => {
        executor[how]?.(attempt.attemptId, 'enough')
        return outcome
      },
    }
  }
  return { executor, run, metrics: () => metrics.expose() }
}
