/** Celery's control commands, with Celery's answers. */
import { defined, pythonRepr, type TaskValue } from '@celeriac/celery'
import { AppError, messageOf } from '@celeriac/core'
import { z } from 'zod'
import { callFilterSchema } from '../../revocation/call-filter.ts'
import type { PlainWorker } from '../plain/plain-worker.ts'
import { tasksPerSecond } from '../plain/waiting/rate-limit.ts'
import { flag, idsSchema, nok, ok, type Commands, type ControlledNode } from './controlled-node.ts'
import { inspectCommands } from './inspect-commands.ts'
import type { ControlCommand } from './remote-control.ts'
import { carriesStamp, type StampsByHeader } from './revoked-stamps.ts'

const revokeSchema = z.looseObject({
  task_id: idsSchema,
  terminate: flag,
  replaced: idsSchema.default([]),
  revoked_at: z.number().optional(),
  celeriac_filters: z.array(callFilterSchema).default([]),
})
const stampsSchema = z.looseObject({
  headers: z.union([
    z.record(z.string(), z.union([z.array(z.json()), z.json()])),
    z
      .array(z.string().regex(/=/))
      .transform((pairs) => Object.fromEntries(pairs.map((pair) => splitOnce(pair)))),
  ]),
  terminate: flag,
})
const seconds = z.number().positive().nullish()
const limitsSchema = z.looseObject({ task_name: z.string(), hard: seconds, soft: seconds })
const rateSchema = z.looseObject({
  task_name: z.string(),
  rate_limit: z.union([z.string(), z.number()]).nullish(),
})
const countSchema = z.looseObject({ n: z.coerce.number().int().positive().default(1) })
const scale = z.coerce.number().int().positive().nullish()
const autoscaleSchema = z.looseObject({ max: scale, min: scale })
const queueSchema = z.looseObject({ queue: z.string().min(1) })

export function controlCommands(node: ControlledNode): ReadonlyMap<string, ControlCommand> {
  const inspect = inspectCommands(node)
  return new Map<string, ControlCommand>([
    ...Object.entries({
      ...inspect,
      ...revocations(node),
      ...taskCommands(node),
      ...poolCommands(node),
      ...queueCommands(node),
    }),
    ...(node.app?.controlCommands ?? []),
  ])
}

function revocations({ consumers, revoked, clock, app }: ControlledNode): Commands {
  const revoke: ControlCommand = (given) => {
    const parsed = revokeSchema.safeParse(given)
    if (!parsed.success) return nok('revoke needs a task_id: a string or a list of strings')
    const { task_id: ids, terminate, replaced, revoked_at: storedAt } = parsed.data
    const at = storedAt ?? clock.now()
    for (const id of ids) revoked.learn({ id, at, isReplaced: false })
    for (const id of replaced) revoked.learn({ id, at, isReplaced: true })
    if (storedAt === undefined) void consumers.plain?.revocations.keep(ids, at)
    const hasNotStarted = (id: string): boolean => !consumers.held('active').some((task) => task.id === id)
    app?.settler?.noteRevocation(ids.filter(hasNotStarted), given['signal'])
    const terminated = consumers.revoke(new Set([...ids, ...replaced]), terminate)
    consumers.plain?.revokeByFilters(parsed.data.celeriac_filters, terminate)
    if (!terminate) return ok(`tasks ${ids.join(', ')} flagged as revoked`)
    return ok(terminated.length === 0 ? 'terminate: tasks unknown' : `terminate: ${terminated.join(', ')}`)
  }
  return {
    revoke,
    terminate: (given) => revoke({ ...given, terminate: true }),
    revoke_by_stamped_headers: (given) => {
      const { headers, terminate } = stampsSchema.parse(given)
      const stamps: StampsByHeader = Object.fromEntries(
        Object.entries(headers).map(([name, value]) => [name, [value].flat() as readonly TaskValue[]]),
      )
      // This is Celery's answer letter for letter, because its clients compare it.
      const text = pythonRepr(headers)
      consumers.plain?.stamps.add(stamps)
      app?.settler?.noteRevocation([], given['signal'])
      const terminated = consumers.plain?.revoke(({ call }) => carriesStamp(call, stamps), terminate) ?? []
      if (!terminate) return ok(`headers ${text} flagged as revoked, but not terminated`)
      return ok(terminated.length === 0 ? `headers ${text} were not terminated` : `headers ${text} revoked`)
    },
  }
}

function taskCommands(node: ControlledNode): Commands {
  const { plain, events } = node.consumers
  const isKnown = (name: string): boolean => Boolean(plain?.tasks.find(name))
  return {
    rate_limit: (given) => {
      const { task_name: name, rate_limit: limit } = rateSchema.parse(given)
      let perSecond: number | null
      try {
        perSecond = tasksPerSecond(limit)
      } catch (error) {
        return nok(`Invalid rate limit string: ${messageOf(error)}`)
      }
      if (!isKnown(name)) return nok('unknown task')
      plain?.rates.set(name, limit)
      return ok(perSecond === null ? 'rate limit disabled successfully' : 'new rate limit set successfully')
    },
    time_limit: (given) => {
      const { task_name: name, hard, soft } = limitsSchema.parse(given)
      if (!isKnown(name)) return nok('unknown task')
      plain?.timeLimits.set(name, { hard: hard ?? null, soft: soft ?? null })
      return ok('time limits set successfully')
    },
    enable_events: () => ok(events.enable(true) ? 'task events enabled' : 'task events already enabled'),
    disable_events: () => ok(events.enable(false) ? 'task events disabled' : 'task events already disabled'),
    heartbeat: () => {
      node.heartbeat.answer()
      return null
    },
    // Celeriac elects nobody: what needs one leader is the scheduler's.
    election: () => null,
    shutdown: () => {
      node.shutDown()
      return null
    },
  }
}

function poolCommands({ consumers: { plain }, pauses }: ControlledNode): Commands {
  const autoscaler = plain?.autoscaler
  const worker = (): PlainWorker => {
    if (plain !== undefined) return plain
    throw new AppError('CONFIG_INVALID', 'this worker takes no plain tasks')
  }
  const resize = (by: 1 | -1, text: string): ControlCommand => {
    return (given) => {
      if (autoscaler !== undefined)
        return nok(`${text} is not supported with autoscale. Adjust autoscale range instead.`)
      const { n } = countSchema.parse(given)
      inBackground(worker().resize(worker().slots.concurrency + by * n))
      return ok(by > 0 ? 'pool will grow' : 'pool will shrink')
    }
  }
  return {
    pool_grow: resize(1, 'pool_grow'),
    pool_shrink: resize(-1, 'pool_shrink'),
    pool_restart: () => nok("ValueError('Pool restarts not enabled')"),
    autoscale: (given) => {
      if (autoscaler === undefined) return nok("ValueError('Autoscale not enabled')")
      const { max, min } = autoscaleSchema.parse(given)
      const range = autoscaler.update(defined({ max, min }))
      return ok(`autoscale now max=${range.max} min=${range.min}`)
    },
    read_worker_pause: ({ key }) => pauses.readWorkerPause(key),
    add_consumer: async (given) => {
      const { queue } = queueSchema.parse(given)
      await pauses.read([queue])
      await worker().addQueue(queue)
      return ok(`add consumer ${queue}`)
    },
    cancel_consumer: async (given) => {
      const { queue } = queueSchema.parse(given)
      await worker().cancel(queue)
      return ok(`no longer consuming from ${queue}`)
    },
  }
}

/** The workers' side of `QueueHandle`. These commands are not Celery's. */
function queueCommands({ consumers: { plain }, pauses, app }: ControlledNode): Commands {
  if (plain === undefined) return {}
  return {
    read_pause: async (given) => {
      await pauses.read([queueSchema.parse(given).queue])
      return ok('pause read')
    },
    queue_counts: async (given) => {
      const { queue } = queueSchema.parse(given)
      const count = (state: 'active' | 'reserved' | 'scheduled'): number =>
        plain.held.all(state).filter((task) => task.queue === queue).length
      const waiting = count('reserved') + plain.listUnread(queue).length
      const held = { running: count('active'), waiting, delayed: count('scheduled') }
      return { ...held, limited: (await app?.limits?.countWaiting(queue).catch(() => null)) ?? null }
    },
    // A scheduler asks this before it calls a call lost. `query_task` misses unread deliveries, so they give no answer.
    find_stored: async (given) => {
      const { queue } = queueSchema.parse(given)
      if (plain.listUnread(queue).length > 0) return null
      const stored: string[] = []
      for (const id of idsSchema.parse(given['ids'])) if (await app?.limits?.mayHold(id)) stored.push(id)
      return stored
    },
    purge_limited: async (given) => {
      const { queue } = queueSchema.parse(given)
      return { purged: app?.limits === undefined ? 0 : await app.limits.purge(queue).catch(() => null) }
    },
  }
}

/** The command is answered before it is carried out; what fails is logged by the pool. */
const inBackground = (work: Promise<void>): void => void work.catch(() => undefined)

function splitOnce(pair: string): readonly [string, string] {
  const at = pair.indexOf('=')
  return [pair.slice(0, at), pair.slice(at + 1)]
}
