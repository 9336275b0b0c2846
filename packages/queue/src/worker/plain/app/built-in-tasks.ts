/** The tasks that every Celery worker has. */
import {
  accumulate,
  nodeFromDict,
  NotRegistered,
  planBuiltIn,
  readyStates,
  sequenceCalls,
  taskIdsOf,
  unlockState,
  type ResultTuple,
  type SignatureDict,
  type TaskObject,
  type TaskValue,
} from '@celeriac/celery'
import type { RegisteredTask, TaskRegistry } from './registered-task.ts'
import { StepRunner, type StepDeps } from '../settling/step-runner.ts'
import type { TaskContext } from './task-context.ts'

type Run = RegisteredTask['run']

/** Adds the built-in tasks, which run in the process of the worker. A user's task of the same name wins. */
export function withBuiltIns(
  tasks: TaskRegistry,
  deps: () => StepDeps,
  findAnswer?: TaskRegistry['find'],
): TaskRegistry {
  if (tasks.hasBuiltIns === true) return tasks
  const runs: Readonly<Record<string, Run>> = {
    'celery.ping': () => 'pong',
    'celery.accumulate': (args, kwargs) => accumulate(args, kwargs),
    'celery.backend_cleanup': async () => void (await deps().app.backend.removeExpired()),
    'celery.map': sequence('celery.map', tasks, deps),
    'celery.starmap': sequence('celery.starmap', tasks, deps),
    'celery.chunks': planned('celery.chunks', deps),
    'celery.group': planned('celery.group', deps),
    'celery.chord': planned('celery.chord', deps),
    'celery.chain': async (_args, kwargs, context) => void (await context.apply(chainDict(kwargs))),
    'celery.chord_unlock': (args, kwargs, context) => unlockChord(args, kwargs, context, deps()),
  }
  const options = { isolation: 'inline' } as const
  const builtIns = new Map(Object.entries(runs).map(([name, run]) => [name, { name, run, options }]))
  return {
    find: (name) => tasks.find(name) ?? builtIns.get(name) ?? findAnswer?.(name) ?? null,
    names: () => [...new Set([...tasks.names(), ...builtIns.keys()])].sort(),
  }
}

const stepsOf = ({ request }: TaskContext, deps: StepDeps): StepRunner =>
  new StepRunner(deps, request, request.deliveryInfo.queue, true)

const sequence =
  (name: 'celery.map' | 'celery.starmap', tasks: TaskRegistry, deps: () => StepDeps): Run =>
  async (_args, kwargs, context) => {
    const { task: taskName, calls } = sequenceCalls(name, kwargs)
    const task = tasks.find(taskName)
    if (task === null) throw new NotRegistered([taskName])
    if (deps().app.limits?.has(taskName) === true)
      throw new TypeError(`${name} would run ${taskName} without its limits; use a group instead`)
    const results: TaskValue[] = []
    for (const args of calls) results.push(((await task.run(args, {}, context)) ?? null) as TaskValue)
    return results
  }

const planned =
  (name: 'celery.chunks' | 'celery.group' | 'celery.chord', deps: () => StepDeps): Run =>
  async (args, kwargs, task) => {
    const steps = stepsOf(task, deps())
    return steps.carryOut(planBuiltIn(name, args, kwargs, steps.context))
  }

const chainDict = (kwargs: TaskObject): SignatureDict => ({
  task: 'celery.chain',
  args: [],
  kwargs,
  options: {},
  subtask_type: 'chain',
  immutable: false,
})

/** `celery.chord_unlock(group_id, callback, interval, max_retries, result)` serves publishers whose backend does not count. */
async function unlockChord(
  args: readonly TaskValue[],
  kwargs: TaskObject,
  task: TaskContext,
  deps: StepDeps,
): Promise<void> {
  const names = ['group_id', 'callback', 'interval', 'max_retries', 'result']
  const given: TaskObject = {
    ...Object.fromEntries(args.map((value, index) => [names[index] ?? '', value])),
    ...kwargs,
  }
  const groupId = given['group_id']
  if (typeof groupId !== 'string') throw new TypeError('chord_unlock() takes the id of a group')
  const results = (given['result'] ?? []) as unknown as readonly ResultTuple[]
  const body = given['callback'] as unknown as SignatureDict
  nodeFromDict(body)
  const found = await deps.writer.find(results.flatMap(taskIdsOf))
  const ended = new Map([...found].filter(([, { status }]) => readyStates.has(status)))
  const state = unlockState(groupId, results, ended)
  if (state.kind === 'wait')
    task.retry({
      countdown: numberOr(given['interval'], 1),
      maxRetries: numberOr(given['max_retries'], null),
    })
  await stepsOf(task, deps).completeChord({ groupId, parts: state.parts, body, header: null })
}

const numberOr = <Other>(value: TaskValue | undefined, other: Other): number | Other =>
  typeof value === 'number' ? value : other
