/**
 * Runs generated workflows and chords in waves, each with one fault. Some of them fail until the test repairs their cause and
 * retries them. The seed fixes the workflows and the point of each fault in the log, but not how the processes interleave.
 */
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as delay } from 'node:timers/promises'
import { Celeriac, chord, type CeleriacOptions } from '@celeriac/queue'
import { expect, onTestFinished } from 'vitest'
import { drawsOf } from '../chaos/draws.ts'
import { asPacked, cliPath, root } from '../support/processes.ts'
import { TaskFleet } from '../support/task-fleet.ts'
import { drawPlan, runUninterrupted, type Plan } from './plans.ts'
import { findViolations } from './violations.ts'
import { eventName, mix } from './workflow.mjs'

export type Fault = 'kill' | 'freeze' | 'deploy'

export interface Scenario {
  readonly seed: number
  readonly servers: CeleriacOptions
  readonly faults: readonly Fault[]
  readonly workflowsPerFault: number
  readonly hasCelery?: boolean
}

const limitLease = 3
const isBroken = (plan: Plan): boolean => plan.some(({ kind }) => kind === 'broken')

export async function runWorkflows(scenario: Scenario): Promise<void> {
  const { app, fleet } = await startFleet(scenario)
  const draws = drawsOf(scenario.seed)
  const childTasks = scenario.hasCelery ? ['node.child', 'python.child'] : ['node.child']
  const plans: Plan[] = []
  const chords: boolean[][] = []
  const [results, chordResults] = [[], []]
  const emitter = emitWhenAwaited(app, fleet, plans)
  for (const fault of scenario.faults) {
    const first = plans.length
    const wave = Array.from({ length: scenario.workflowsPerFault }, () => drawPlan(draws, childTasks))
    plans.push(...wave)
    for (const [index, plan] of wave.entries())
      for (const { kind, name, salt } of plan)
        if (kind === 'earlyEvent') expect(await app.emit(eventName(first + index, name), salt)).toBe(true)
    const members = [false, draws.unit() < 0.5, true, draws.unit() < 0.5]
    const header = members.map((fails, at) => app.signature('member', { args: [chords.length, at, fails] }))
    chordResults.push(await app.apply(chord(header, app.signature('body', { args: [chords.length] }))))
    chords.push(members)
    const calls = wave.map((plan, index) => app.signature('workflow', { args: [first + index, plan] }))
    results.push(...(await app.applyMany(calls)))
    await strike(fleet, fault, first, draws.integer(1, wave.length))
  }

  const ends = await Promise.allSettled(
    [...results, ...chordResults].map((each) => each.get({ timeout: 120 })),
  )
  const outcomes = ends.map((end) => (end.status === 'fulfilled' ? end.value : String(end.reason)))
  expect(findViolations(fleet.read())).toEqual([])
  const failure = expect.stringContaining('not repaired yet')
  for (const [flow, plan] of plans.entries())
    expect(outcomes[flow], `workflow ${flow}`).toEqual(
      isBroken(plan) ? failure : await predict(fleet, flow, plan),
    )
  expect(outcomes.slice(plans.length)).toEqual(chords.map(() => failure))

  await repairAndRetry(app, fleet, plans, chords)
  await emitter.stop()
  await Promise.all(fleet.workers.map((worker) => fleet.stop(worker, 'SIGTERM')))
  expect(findViolations(fleet.read())).toEqual([])
  for (const { flow, values } of fleet.read('ended'))
    expect(values, `workflow ${flow}`).toEqual(await predict(fleet, flow, plans[flow]!))
  checkResumedChords(fleet, chords)
}

async function startFleet({ servers, hasCelery }: Scenario) {
  const options = { ...servers, limitLease, routes: { 'python.*': { queue: 'python' } } }
  const command = [process.execPath, asPacked, cliPath, 'worker', '--import', './tasks.mjs', '-c', '8']
  const env = { ...process.env, APP_OPTIONS: JSON.stringify(options), VERSION: '1' }
  const fleet = new TaskFleet(command, import.meta.dirname, env)
  const app = new Celeriac(options)
  onTestFinished(async ({ task }) => {
    await fleet.close(task.result?.state === 'fail')
    await app.stop()
  })
  const python = process.env['CELERIAC_PYTHON'] ?? join(root, '.venv', 'bin', 'python')
  if (hasCelery) fleet.spawn([python, ...'-m celery -A celery_child worker -Q python -P solo'.split(' ')])
  await Promise.all([fleet.start(), fleet.start()])
  return { app, fleet }
}

/** Waits until the wave has started this many steps, and strikes the worker that started the last one. */
async function strike(fleet: TaskFleet, fault: Fault, firstFlow: number, steps: number): Promise<void> {
  const readRuns = () => fleet.read('ran').filter(({ flow }) => flow >= firstFlow)
  await fleet.until(() => expect(readRuns().length).toBeGreaterThanOrEqual(steps), 10)
  const { pid } = readRuns().at(-1)!
  const victim = fleet.workers.find(({ child }) => child.pid === pid) ?? fleet.workers[0]!
  if (fault === 'freeze') return fleet.freeze(victim, limitLease * 1_500)
  if (fault === 'deploy') fleet.env['VERSION'] = '2'
  for (const worker of fault === 'deploy' ? fleet.workers : [victim])
    await Promise.all([fleet.stop(worker, fault === 'kill' ? 'SIGKILL' : 'SIGTERM'), fleet.start()])
}

/** Sends a late event once its workflow waits, and a racing event at about the time of its timeout. */
function emitWhenAwaited(app: Celeriac, fleet: TaskFleet, plans: readonly Plan[]) {
  const emits = new Map<string, Promise<unknown>>()
  const timer = setInterval(() => {
    for (const { flow, name } of fleet.read('waiting')) {
      const event = eventName(flow, name)
      const { kind, salt, seconds } = plans[flow]!.find((operation) => operation.name === name)!
      if (emits.has(event) || !['lateEvent', 'racingEvent'].includes(kind)) continue
      const afterMs = kind === 'lateEvent' ? salt / 4 : Math.max(0, seconds * 1_000 + salt / 2 - 200)
      emits.set(
        event,
        delay(afterMs)
          .then(() => app.emit(event, salt))
          .catch(String),
      )
    }
  }, 50)
  onTestFinished(() => clearInterval(timer))
  return {
    async stop() {
      clearInterval(timer)
      expect(new Set(await Promise.all(emits.values()))).toEqual(new Set([true]))
    },
  }
}

function predict(fleet: TaskFleet, flow: number, plan: Plan): Promise<number[]> {
  const choices = fleet.read('chose').filter((line) => line.flow === flow)
  return runUninterrupted(flow, plan, (name) => choices.find((line) => line.name === name)?.branch)
}

async function repairAndRetry(app: Celeriac, fleet: TaskFleet, plans: Plan[], chords: boolean[][]) {
  const counts = { workflow: plans.filter(isBroken).length, member: chords.flat().filter(Boolean).length }
  for (const [task, count] of Object.entries(counts))
    await fleet.until(async () => {
      const ids = []
      for await (const { id } of app.failures({ task })) ids.push(id)
      expect(ids, `the failures of ${task}`).toHaveLength(count)
    })
  fleet.log('repaired')
  writeFileSync(`${fleet.env['EFFECT_LOG']}.repaired`, '')
  for (const task of Object.keys(counts)) for await (const each of app.failures({ task })) await each.retry()
  await fleet.until(() => {
    const ended = new Set(fleet.read('ended').map(({ flow }) => flow))
    expect(
      [...plans.keys()].filter((flow) => !ended.has(flow)),
      'open workflows',
    ).toEqual([])
    expect(new Set(fleet.read('body').map((line) => line.chord)).size, 'ended chords').toBe(chords.length)
  })
}

/** No fault follows the repair, so each failed member and each body must run exactly once. */
function checkResumedChords(fleet: TaskFleet, chords: boolean[][]): void {
  const log = fleet.read()
  const afterRepair = log.slice(log.findIndex(({ event }) => event === 'repaired'))
  for (const [index, members] of chords.entries()) {
    const reruns = afterRepair.filter((line) => line.event === 'member' && line.chord === index)
    const runsPerMember = members.map((_, at) => reruns.filter(({ member }) => member === at).length)
    expect(runsPerMember, `chord ${index}`).toEqual(members.map(Number))
    expect(fleet.read('body').filter((line) => line.chord === index)).toMatchObject([
      { values: members.map((_, at) => mix(index, at)) },
    ])
  }
}
