/** The database answers the child starter beside the batches, so a parent and its child may have moved on by then. */
import { buildTopology } from '@celeriac/broker'
import { defaultRetryPolicy, newOperatorTask, wakeOfTask, type EngineEvent } from '@celeriac/core'
import { silentLogger } from '@celeriac/runtime'
import { FakeClock } from '@celeriac/testkit'
import { expect, test } from 'vitest'
import { aHead, aPlan } from '../../../core/test/builders.ts'
import { BatchDraft } from '../../src/batch/batch-draft.ts'
import { EventApplier } from '../../src/batch/event-applier.ts'
import { Inbox } from '../../src/batch/inbox.ts'
import { Ownership } from '../../src/partitions/ownership.ts'
import { RunCache } from '../../src/runs/run-cache.ts'
import { Runs } from '../../src/runs/runs.ts'
import { SetAside } from '../../src/runs/set-aside.ts'

const calls = { wait: { kind: 'run', dag: 'child' }, executor: 'engine', inputs: [] } as const
const retry = { ...defaultRetryPolicy, max: 2, jitter: false }
const parentPlan = aPlan([{ id: 'call', timeoutMs: 1_000, with: { ...calls, retry } }])
const childPlan = aPlan([{ id: 'work' }])
/** The child has the id of the parent's first attempt. */
const childId = 'attempt-1'

const aRow = (id, plan, parent?) => ({
  id,
  head: aHead({ id, dagId: id, version: 1, ...(parent && { parent }) }),
  plan,
  tasks: [newOperatorTask(0)],
  isAdmitted: true,
})

/** The engine's parts for one parent and its child, over a database whose answers a test can hold back. */
class Family {
  readonly rows = new Map([['parent', aRow('parent', parentPlan)]])
  readonly cache = new RunCache()
  readonly inbox = new Inbox(new FakeClock())
  readonly runs: Runs
  readonly #applier: EventApplier
  #held: Promise<void> | null = null

  constructor() {
    const [clock, logger, ownership] = [new FakeClock(), silentLogger(), new Ownership()]
    ownership.takeOver(0, 1)
    let attempts = 0
    const state = {
      clock,
      logger,
      ownership,
      topology: buildTopology(),
      cache: this.cache,
      inbox: this.inbox,
      setAside: new SetAside({ clock, logger }),
      database: { whileThere: (call) => call() },
      broker: { isDurable: true },
      metrics: { event() {} },
      dispatcher: { placement: { health: { loaded() {} } } },
      random: () => 0,
      newAttemptId: () => `attempt-${++attempts}`,
      store: {
        findRun: async (id) => {
          const record = { ...this.rows.get(id), ...this.rows.get(id).head }
          return id === childId ? this.#answer(record) : record
        },
        findOperatorTask: async () => ({ operator: parentPlan.operators[0], task: this.call }),
      },
      createChildren: (_parent, [{ id, parent }]) => {
        this.rows.set(id, aRow(id, childPlan, parent))
        return this.#answer([{ id, isAdmitted: true }])
      },
    }
    this.runs = new Runs(state)
    this.#applier = new EventApplier({ ...state, runs: this.runs })
  }

  get call() {
    return this.rows.get('parent').tasks[0]
  }

  get child() {
    return this.rows.get(childId).head
  }

  /** Holds back the next answer about the child. The returned function delivers it. */
  holdNextAnswer(): () => Promise<void> {
    let release
    this.#held = new Promise((resolve) => (release = resolve))
    return () => {
      release()
      return this.settle()
    }
  }

  /** Sends an event about a run as the engine itself does. */
  send(runId: string, event: EngineEvent): Promise<void> {
    this.inbox.send(runId, event, 0)
    return this.settle()
  }

  /** Lets the timeout or the retry of the parent's operator fall due. */
  wake(): Promise<void> {
    return this.send('parent', wakeOfTask({ plan: parentPlan }, this.call).event)
  }

  /** Admits the child and takes it up as the scan does. */
  scan(): Promise<void> {
    this.rows.get(childId).isAdmitted = true
    this.runs.takeUp([this.child], true)
    return this.settle()
  }

  /** Runs batches until nothing is left to do. */
  async settle(): Promise<void> {
    for (;;) {
      await new Promise((resolve) => setImmediate(resolve))
      if (this.inbox.size === 0) return
      const draft = new BatchDraft()
      for (const item of this.inbox.take(Infinity)) await this.#applier.take(draft, item)
      const changed = draft.markStored()
      // Each run has one task, and a run that goes back to the queue needs a new admission.
      for (const { head, tasks } of changed)
        Object.assign(this.rows.get(head.id), {
          head,
          isAdmitted: head.state !== 'queued',
          ...(tasks.length > 0 && { tasks }),
        })
      this.runs.committed(changed, draft.effects)
    }
  }

  async #answer(value) {
    const held = this.#held
    this.#held = null
    await held
    return value
  }
}

const start = (family: Family): Promise<void> => family.send('parent', { type: 'run_created' })

test('a resumed child that was admitted and not announced is started by the scan', async () => {
  const family = new Family()
  await start(family)
  await family.wake()
  await family.wake()
  expect(family.child.state).toBe('queued')
  await family.scan()
  expect(family.child.state).toBe('running')
})

test('a late answer to the creation of a child does not cancel it for a retry that has resumed it', async () => {
  const family = new Family()
  const answerCreation = family.holdNextAnswer()
  await start(family)
  await family.wake()
  expect(family.child.state).toBe('cancelled')
  await family.wake()
  await answerCreation()
  expect(family.child.state).toBe('queued')
  await family.scan()
  expect([family.call.state, family.call.attempt, family.child.state]).toEqual(['waiting', 2, 'running'])
})

/** The second attempt reads the cancelled child, which is resumed and begins to work before the answer arrives. */
async function resumeDuringRead() {
  const family = new Family()
  await start(family)
  await family.wake()
  const answerRead = family.holdNextAnswer()
  await family.wake()
  // Any event that loads the child reports its end to the parent.
  await family.send(childId, { type: 'run_created' })
  await family.scan()
  const work = {
    ordinal: 0,
    attempt: family.rows.get(childId).tasks[0].attempt,
    worker: 'w1',
    startedAt: null,
  }
  await family.send(childId, { type: 'started', ...work, isLeased: false })
  return { family, answerRead, work }
}

test('a late read of an earlier end of a child does not end the operator that waits for it to stop', async () => {
  const { family, answerRead, work } = await resumeDuringRead()
  await family.wake()
  await answerRead()
  expect([family.call.state, family.child.state]).toEqual(['waiting', 'cancelling'])
  await family.send(childId, { type: 'revoked', ...work, reason: 'cancelled' })
  expect([family.call.state, family.child.state]).toEqual(['retry_wait', 'cancelled'])
})

test('a late read of an earlier end of a child does not cost the next attempt its resume', async () => {
  const { family, answerRead, work } = await resumeDuringRead()
  await family.wake()
  await family.send(childId, { type: 'revoked', ...work, reason: 'cancelled' })
  const answerNextRead = family.holdNextAnswer()
  await family.wake()
  await answerRead()
  await answerNextRead()
  expect([family.call.state, family.call.attempt, family.child.state]).toEqual(['waiting', 3, 'queued'])
})
