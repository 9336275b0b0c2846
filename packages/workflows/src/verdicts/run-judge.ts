import { isAppError, type Clock, type RunHead, type UnjudgedRun } from '@celeriac/core'
import { Loop, reportChanges, within, type PassDeps, type Service } from '@celeriac/runtime'
import { judgeRun, type JudgeDeps } from './judge-run.ts'

interface RunJudgeDeps extends JudgeDeps, PassDeps {
  readonly clock: Clock
}

const pauseMs = 2_000
const pauseAfterFaultMs = 30_000
const batchSize = 100
/** A run waits this long for an unreachable artifact store, and then goes without its comparison. */
const patienceMs = 3_600_000

/**
 * Gives scheduled runs their verdicts, oldest first. It holds no lease: every scheduler may judge a run, and the database
 * accepts one judgement. A crash leaves the run in the queue.
 */
export class RunJudge implements Service {
  readonly name = 'run-judge'
  readonly #deps: RunJudgeDeps
  readonly #loop = new Loop()
  #pass: Promise<number> | null = null

  constructor(deps: RunJudgeDeps) {
    this.#deps = deps
  }

  async start(): Promise<void> {
    this.#loop.start(this.#deps.clock, pauseMs, async () => {
      try {
        return (await this.runOnce()) === batchSize ? 0 : pauseMs
      } catch (err) {
        this.#deps.logger.warn({ err }, 'scheduled runs could not be judged; trying again')
        return pauseAfterFaultMs
      }
    })
  }

  async stop(): Promise<void> {
    await this.#loop.stop()
    await this.#pass?.catch(() => 0)
  }

  /**
   * Waits briefly for the verdicts of a run that has just ended, because clients that follow a run read it only once more.
   * Returns whether the run may have changed.
   */
  async awaitVerdicts({ state, trigger, finishedAt }: RunHead): Promise<boolean> {
    const { clock } = this.#deps
    const isScheduled = trigger === 'schedule' || trigger === 'event'
    if (state !== 'succeeded' || !isScheduled || clock.now() - (finishedAt ?? 0) > 3 * pauseMs) return false
    // A pass that is under way may have read the queue too early. The loop reports any fault.
    const judged = Promise.resolve(this.#pass)
      .then(() => this.runOnce())
      .catch(() => 0)
    await within(pauseMs, judged, clock)
    return true
  }

  /** Joins the pass that is under way, or starts one. Returns the number of runs that it has judged. */
  runOnce(): Promise<number> {
    return (this.#pass ??= this.#judgeBatch().finally(() => (this.#pass = null)))
  }

  async #judgeBatch(): Promise<number> {
    let judged = 0
    for (const run of await this.#deps.attentionStore.listUnjudgedRuns(batchSize)) {
      // After a lost race the list is out of date, and going on could judge a schedule's runs out of order.
      if (this.#loop.signal.aborted || !(await this.#judge(run))) break
      judged += 1
    }
    return judged
  }

  async #judge(run: UnjudgedRun): Promise<boolean> {
    const deps = this.#deps
    const judgement = await judgeRun(run, deps).catch((err: unknown) => {
      if (isAppError(err) && err.retryable && run.waitedMs < patienceMs) throw err
      deps.logger.warn({ err, run_id: run.runId }, 'a run could not be compared with its earlier runs')
      return judgeRun(run, deps, false)
    })
    if (judgement === null || !(await deps.attentionStore.recordJudgement(run, judgement))) return false
    if (judgement.reported.length > 0) reportChanges(deps, 'runs_doubted', 1, { run_id: run.runId })
    return true
  }
}
