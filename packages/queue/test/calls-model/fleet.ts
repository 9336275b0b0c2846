/** Plays a scenario on workers in memory, and notes what their handlers and the caller see. It judges nothing. */
import { setImmediate } from 'node:timers/promises'
import { z } from 'zod'
import { limitedApp } from '../limits/limited-app.ts'
import { added } from './releases/added.ts'
import { declared } from './releases/declared.ts'
import { first } from './releases/first.ts'
import { renamed } from './releases/renamed.ts'
import type { CallSpec, Release, Scenario, Step, TaskSpec } from './scenario.ts'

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

const releases = { first, added, renamed, declared }

export async function play(scenario: Scenario) {
  const rig = await limitedApp()
  const { clock, limitStore } = rig
  const [startedAt, broken] = [clock.now(), new Set<number | 'tick'>(['tick'])]
  const [calls, events, workers]: [Call[], Event[], object[]] = [[], [], []]
  const stopping: Promise<void>[] = []
  const note = (is: string, details = {}) => void events.push({ is, at: clock.now() - startedAt, ...details })
  let [refs, version]: [number, Release] = [0, 'first']

  async function createApp(own: Release, life = { isDead: false, hasSchedule: false }) {
    const logger = {
      ...silent,
      warn: (...given) => note('warning', { text: given.at(-1) }),
      child: () => logger,
    }
    const app = await rig.createApp({ limitStore, logger })
    const see = async (is: string, details: object) =>
      life.isDead ? new Promise(() => {}) : note(is, { version: own, ...details })
    const work = async (n: number, details: object) => {
      await see('work', details)
      await rig.work(calls[n].workS * 1_000)
      await see(broken.has(n) ? 'broke' : 'applied', details)
      if (broken.has(n)) throw new RangeError(`call ${n} is broken`)
    }
    const world = { app, calls, see, work, tasks: scenario.tasks, now: () => clock.now() }
    // This file imports every release, so it must not be on the stack that declares the tasks.
    const tasks = await Promise.resolve({ ...world, newRef: () => `ref${++refs}` }).then(releases[own])
    const tick = async (_, { request }) => {
      await see('tick', { id: request.id, due: request.headers.celeriac_due })
      if (broken.has('tick')) throw new Error('the tick is broken')
    }
    app.task('tick', z.tuple([]), tick, life.hasSchedule ? { schedule: { every: 20 } } : {})
    return { app, tasks }
  }

  async function startWorker(own: Release) {
    const life = { isDead: false, hasSchedule: scenario.hasSchedule }
    const { app } = await createApp(own, life)
    workers.push({ version: own, life, ...(await rig.startWorker(4, app)) })
  }
  async function endWorker(ended, isKill = false) {
    workers.splice(workers.indexOf(ended), 1)
    if (!isKill) return void stopping.push(ended.worker.stop())
    ended.life.isDead = true
    note('kill')
    await ended.broker.stop()
    void ended.worker.abort()
  }

  const { app: caller, tasks: firstTasks } = await createApp('first')
  let tasks = firstTasks
  const argumentsOf = ({ key, n }: Call, seconds: number) => ({
    key,
    n,
    until: clock.now() + seconds * 1_000,
    address: { city: 'Bern' },
  })
  const callOf = (id: string) => calls.find(({ ids }) => ids.includes(id))
  const pass = (seconds: number, stepS = 1) => rig.pass(seconds * 1_000, stepS * 1_000)
  /** Moves the clock only if the work waits for it, as a lookup does for a worker that does not answer. */
  async function passUntil<Result>(work: Promise<Result>, stepS: number): Promise<Result> {
    const ended = work.then(() => true)
    for (let turn = 0; !(await Promise.race([ended, setImmediate(false)])); turn++)
      if (turn > 200) await pass(stepS)
    return work
  }
  const listFailures = async (filter = {}) => {
    const found = []
    for await (const failure of caller.failures(filter)) found.push(failure)
    return found
  }
  async function retry(failure, how: string) {
    const call = callOf(failure.id)
    const { type, message } = failure.error
    const isRefused = /TypeError|ValidationError/.test(type)
    note('retry', { n: call?.n, id: failure.id, how, isRefused, error: message, type, version })
    const { id } = await failure.retry(isRefused ? { kwargs: argumentsOf(call, 1e6) } : {})
    call?.ids.push(id)
    note('retried', { n: call?.n, id, of: failure.id })
  }
  const pick = (items, step) => items[step.pick % items.length]

  async function send(given: CallSpec): Promise<Call> {
    const task = given.task === 'before' && version !== 'first' ? 'after' : given.task
    const spec = scenario.tasks.find(({ name }) => name === task)
    const newField = version === 'first' ? null : given.newField
    const call: Call = { ...given, task, newField, n: calls.length, spec, ids: [] }
    const { n, hasChosenId } = call
    calls.push(call)
    if (call.isBroken) broken.add(n)
    // The arguments of a durable call become invalid while it sleeps.
    const isFading = spec.isDurable && spec.limit !== 'ordered' && version === 'first'
    const kwargs = {
      ...(isFading ? { ...argumentsOf(call, 2), legacy: 'x' } : argumentsOf(call, 1e6)),
      ...(newField === 'modern' && { modern: 'new' }),
      ...(newField === 'zip' && { address: { city: 'Bern', zip: 'new' } }),
    }
    const options = { headers: { tenant: `tenant${n}` }, ...(hasChosenId && { taskId: `chosen${n}` }) }
    note('call', { n, task, key: call.key })
    const { id } = (call.handle = await tasks.get(task).applyAsync({ kwargs, ...options }))
    call.ids.push(id)
    return call
  }
  async function revoke(call: Call) {
    await caller.queue('celery').remove(call.ids[0])
    await pass(0)
    note('revoked', { n: call.n })
  }

  async function take(step: Step) {
    if (step.do === 'call') await send(step.call)
    else if (step.do === 'revoke without workers') {
      const versions = workers.map((each) => each.version)
      for (const each of workers.slice()) await endWorker(each)
      await passUntil(Promise.all(stopping), 1)
      await revoke(pick(calls, step))
      await revoke(await send(step.call))
      for (const each of versions) await startWorker(each)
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
      if (call !== undefined) await revoke(call)
    } else if (step.do === 'look') {
      const { n, ids } = pick(calls.slice(-4), step)
      const { state, isCertain, input, tags } = await passUntil(caller.findCall(ids.at(-1)), 0.25)
      note('look', { n, id: ids.at(-1), state, isCertain, input, tags })
    } else if (step.do === 'kill' || step.do === 'restart') {
      const ended = pick(workers, step)
      await startWorker(ended.version)
      await endWorker(ended, step.do === 'kill')
    } else if (step.do === 'deploy') {
      await startWorker((version = step.release))
      note('deploy', { version })
      ;({ tasks } = await createApp(version))
    } else {
      note(step.do)
      if (step.do === 'roll back') [version, tasks] = ['first', firstTasks]
      for (const each of workers.filter((worker) => worker.version !== version)) await endWorker(each)
    }
  }

  const deployDeclared = () =>
    take({ do: 'deploy', release: 'declared' }).then(() => take({ do: 'end deploy' }))
  const ends = new Map()
  async function settle() {
    for (let round = 0; round < 200; round++) {
      await (round < 15 ? pass(4, 2) : pass(60, 30))
      for (const { n, handle } of calls) ends.set(n, await (await handle.followRetries()).meta())
      if ([...ends.values()].every((end) => /SUCCESS|FAILURE|REVOKED/.test(end?.status))) return
    }
  }

  for (let count = 0; count < scenario.workers; count++) await startWorker('first')
  for (const step of scenario.steps) await take(step)
  await take({ do: 'fix' })
  for (let round = 0; round < 5; round++) {
    // Only a worker with a durable task wakes sleeping calls, and a rollback may have left none.
    const isDurable = ({ name }) => scenario.tasks.some((task) => task.name === name && task.isDurable)
    const wakesNone = version === 'first' && ![...firstTasks.values()].some(isDurable)
    if (wakesNone && calls.some(({ spec }) => spec.isDurable)) await deployDeclared()
    await settle()
    const failures = await listFailures()
    if (failures.length === 0) break
    const needsDeploy = failures.some(({ error }) => /NotRegistered|StepError/.test(error.type))
    if (needsDeploy && version !== 'declared') await deployDeclared()
    await take({ do: 'retry all' })
  }
  return { calls, events, ends, logs: rig.logs, failures: await listFailures() }
}

const silent = { debug() {}, info() {}, error() {}, trace() {}, isLevelEnabled: () => false }
