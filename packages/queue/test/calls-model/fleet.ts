/** Plays a scenario on workers in memory, and notes what their handlers and the caller see. It judges nothing. */
import { z } from 'zod'
import { limitedApp } from '../limits/limited-app.ts'
import type { CallSpec, Scenario, Step, TaskSpec } from './scenario.ts'

export interface Call extends CallSpec {
  readonly n: number
  readonly spec: TaskSpec
  /** Its first id, and those of its retries. */
  readonly ids: string[]
  handle?
}

export interface Event {
  readonly is: string
  readonly at: number
  readonly n?: number
  readonly id?: string
  readonly error?: string
  readonly [detail: string]: unknown
}

export const deployWaitS = 120
const byKey = ({ key }) => key
const limitOptions = {
  none: {},
  concurrency: { concurrency: { key: byKey, max: 2 } },
  rate: { rate: { key: byKey, limit: '1/s' } },
  ordered: { concurrency: { key: byKey, max: 1, ordered: true } },
  unique: { unique: { key: byKey, for: 0 } },
  debounce: { debounce: { key: byKey, wait: 1 } },
}

export async function play(scenario: Scenario) {
  const rig = await limitedApp()
  const { clock, limitStore } = rig
  const [startedAt, broken] = [clock.now(), new Set<number | 'tick'>(['tick'])]
  const [calls, events, workers]: [Call[], Event[], object[]] = [[], [], []]
  const note = (is: string, details = {}) => void events.push({ is, at: clock.now() - startedAt, ...details })
  let [refs, version] = [0, 1]

  /** Version 2 drops the field `legacy`, and puts the steps `hold` and `release` around the first sleep. */
  async function createApp(own: number, life = { isDead: false, hasSchedule: false }) {
    const logger = {
      ...silent,
      warn: (...given) => note('warning', { text: given.at(-1) }),
      child: () => logger,
    }
    const app = await rig.createApp({ limitStore, waitForNewerWorker: deployWaitS, logger })
    const see = async (is: string, details: object) =>
      life.isDead ? new Promise(() => {}) : note(is, { version: own, ...details })
    const schema = z.object({
      key: z.string(),
      n: z.int(),
      ref: z.string().default(() => `ref${++refs}`),
      until: z.number().refine((until) => until > clock.now()),
      ...(own === 1 && { legacy: z.string().optional() }),
    })
    const work = async (n: number, details: object) => {
      await see('work', details)
      await rig.work(calls[n].workS * 1_000)
      await see(broken.has(n) ? 'broke' : 'applied', details)
      if (broken.has(n)) throw new RangeError(`call ${n} is broken`)
    }
    const handle = async ({ n, ref }, ctx) => {
      const { id, headers } = ctx.request
      await see('run', { n, id, ref, tenant: headers.tenant, time: headers.celeriac_call.split(' ')[0] })
      if (!calls[n].spec.isDurable) return work(n, { n, id }).then(() => n)
      const retries = calls[n].spec.stepRetries
      const step = (name: string) => ctx.step(name, ({ key }) => see('step', { n, id, name, key }))
      await step('create')
      if (own === 2) await step('hold')
      await ctx.sleep('pause', calls[n].sleepS)
      if (own === 2) await step('release')
      await ctx.step('charge', ({ key }) => work(n, { n, id, key }), retries > 0 ? { retries } : undefined)
      await ctx.sleep('rest', 1)
      await step('mail')
      return n
    }
    const onFailure = ({ n }, error, { request }) =>
      see('onFailure', { n, id: request.id, error: error.message })
    const tags = ({ n }) => [`call:${n}`]
    for (const { name, limit, isDurable: durable, maxRetries, hasTags } of scenario.tasks) {
      const retries = { retryFor: [RangeError], maxRetries, defaultRetryDelay: 1 }
      app.task(name, schema, handle, {
        ...limitOptions[limit],
        durable,
        ...retries,
        onFailure,
        ...(hasTags && { tags }),
      })
    }
    const tick = async (_, { request }) => {
      await see('tick', { id: request.id, due: request.headers.celeriac_due })
      if (broken.has('tick')) throw new Error('the tick is broken')
    }
    app.task('tick', z.tuple([]), tick, life.hasSchedule ? { schedule: { every: 20 } } : {})
    return app
  }

  async function startWorker(own: number) {
    const life = { isDead: false, hasSchedule: scenario.hasSchedule }
    const started = { version: own, life, ...(await rig.startWorker(4, await createApp(own, life))) }
    workers.push(started)
  }
  async function endWorker(ended, isKill = false) {
    workers.splice(workers.indexOf(ended), 1)
    if (!isKill) return void ended.worker.stop()
    ended.life.isDead = true
    note('kill')
    await ended.broker.stop()
    void ended.worker.abort()
  }

  const caller = await createApp(1)
  const argumentsOf = ({ key, n }: Call, seconds: number) => ({
    key,
    n,
    until: clock.now() + seconds * 1_000,
  })
  const callOf = (id: string) => calls.find(({ ids }) => ids.includes(id))
  const pass = (seconds: number, stepS = 1) => rig.pass(seconds * 1_000, stepS * 1_000)
  const listFailures = async (filter = {}) => {
    const found = []
    for await (const failure of caller.failures(filter)) found.push(failure)
    return found
  }
  async function retry(failure, how: string) {
    const call = callOf(failure.id)
    const isRefused = /TypeError|ValidationError/.test(failure.error.type)
    note('retry', { n: call?.n, id: failure.id, how, isRefused, error: failure.error.message })
    const { id } = await failure.retry(isRefused ? { kwargs: argumentsOf(call, 1e6) } : {})
    call?.ids.push(id)
    note('retried', { n: call?.n, id, of: failure.id })
  }
  const pick = (items, step) => items[step.pick % items.length]

  async function take(step: Step) {
    if (step.do === 'call') {
      const spec = scenario.tasks.find(({ name }) => name === step.call.task)
      const call: Call = { ...step.call, n: calls.length, spec, ids: [] }
      const { n, task, hasChosenId } = call
      calls.push(call)
      if (call.isBroken) broken.add(n)
      // The arguments of a durable call become invalid while it sleeps.
      const isFading = spec.isDurable && spec.limit !== 'ordered' && version === 1
      const kwargs = isFading ? { ...argumentsOf(call, 2), legacy: 'x' } : argumentsOf(call, 1e6)
      const options = { headers: { tenant: `tenant${n}` }, ...(hasChosenId && { taskId: `chosen${n}` }) }
      note('call', { n, task, key: call.key })
      call.handle = await caller.sendTask(task, [], kwargs, options)
      call.ids.push(call.handle.id)
    } else if (step.do === 'pause') await pass(step.seconds)
    else if (step.do === 'fix') broken.clear()
    else if (step.do === 'retry') {
      const failure = pick(await listFailures(), step)
      if (failure !== undefined) await retry(failure, 'alone')
    } else if (step.do === 'retry all' || step.do === 'retry newest first') {
      note('loop')
      for await (const failure of caller.failures(step.do === 'retry all' ? { oldestFirst: true } : {}))
        await retry(failure, step.do)
    } else if (step.do === 'revoke' || step.do === 'revoke a retry') {
      const call = pick(step.do === 'revoke' ? calls : calls.filter(({ ids }) => ids.length > 1), step)
      if (call === undefined) return
      await caller.queue('celery').remove(call.ids[0])
      await pass(0)
      note('revoked', { n: call.n })
    } else if (step.do === 'look') {
      const { n, ids } = pick(calls.slice(-4), step)
      const { state, isCertain, input, tags } = await caller.findCall(ids.at(-1))
      note('look', { n, id: ids.at(-1), state, isCertain, input, tags })
    } else if (step.do === 'kill' || step.do === 'restart') {
      const ended = pick(workers, step)
      await startWorker(ended.version)
      await endWorker(ended, step.do === 'kill')
    } else if (step.do === 'deploy') await startWorker((version = 2))
    else {
      note(step.do)
      const kept = step.do === 'end deploy' ? 2 : 1
      for (const each of workers.filter((worker) => worker.version !== kept)) await endWorker(each)
    }
  }

  const ends = new Map()
  async function settle() {
    for (let round = 0; round < 200; round++) {
      await pass(4, 2)
      for (const { n, handle } of calls) ends.set(n, await (await handle.followRetries()).meta())
      if ([...ends.values()].every((end) => /SUCCESS|FAILURE|REVOKED/.test(end?.status))) return
    }
  }

  for (let count = 0; count < scenario.workers; count++) await startWorker(1)
  for (const step of scenario.steps) await take(step)
  await take({ do: 'fix' })
  for (let round = 0; round < 4; round++) {
    await settle()
    if ((await listFailures()).length === 0) break
    await take({ do: 'retry all' })
  }
  return { calls, events, ends, logs: rig.logs, failures: await listFailures() }
}

const silent = { debug() {}, info() {}, error() {}, trace() {}, isLevelEnabled: () => false }
