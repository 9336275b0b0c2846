/**
 * The database lists the pauses of workers, and each pause has a marker on every broker. Workers read the markers before
 * they consume, so a pause also holds for a worker that starts while no scheduler runs.
 */
import { setAsideCommand, type WorkerPauseChangeView, type WorkerPauseListView } from '@celeriac/contracts'
import { AppError, listPauseKeys, messageOf, pauseKey, type PauseTarget } from '@celeriac/core'
import type { WorkerInfo } from '@celeriac/engine'
import { declareMarker, encodeWorkerCommand, pauseMarker } from '@celeriac/queue'
import { isoOf, Loop, within, type Service } from '@celeriac/runtime'
import type { Fleet, Site } from './fleet.ts'

const readCommand = 'read_worker_pause'
const answerTimeoutS = 3
const mostNamed = 100
const restoreEveryMs = 30_000
const firstRestoreMs = 5_000

export async function listWorkerPauses({ deps }: Fleet): Promise<WorkerPauseListView> {
  const pauses = await deps.store.listWorkerPauses()
  return {
    items: pauses.map(({ pausedBy, pausedAt, ...rest }) => ({
      ...rest,
      paused_by: pausedBy,
      paused_at: isoOf(pausedAt),
    })),
  }
}

/** @throws AppError BROKER_UNAVAILABLE, STORE_UNAVAILABLE */
export async function pauseWorkers(
  { reason, ...given }: PauseTarget & { readonly reason?: string | undefined },
  pausedBy: string,
  fleet: Fleet,
): Promise<WorkerPauseChangeView> {
  const { store, clock } = fleet.deps
  const target = normalize(given)
  requireBrokers(fleet)
  await store.saveWorkerPause({ ...target, reason: reason ?? null, pausedBy, pausedAt: clock.now() })
  for (const { broker } of fleet.sites) await declareMarker(broker, markerOf(target, fleet))
  return { ...(await promptWorkers(target, fleet)), reason }
}

/** Also calls back matching workers that are set aside. @throws AppError NOT_FOUND_PAUSE, BROKER_UNAVAILABLE */
export async function resumeWorkers(given: PauseTarget, fleet: Fleet): Promise<WorkerPauseChangeView> {
  const { store, broker, topology } = fleet.deps
  const target = normalize(given)
  requireBrokers(fleet)
  // A crash must not leave a marker without its row. The second deletion undoes a restore that came in between.
  await deleteMarkers(target, fleet)
  const wasPaused = await store.deleteWorkerPause(target)
  await deleteMarkers(target, fleet)
  const matching = (await Promise.all(fleet.sites.map((site) => findWorkers(target, site)))).flat()
  if (!wasPaused && matching.length === 0)
    throw new AppError(
      'NOT_FOUND_PAUSE',
      `the ${pauseKey(target)} is not paused; \`celeriac workers pauses\` lists the pauses`,
    )
  const held = matching.filter(({ paused }) => paused !== undefined)
  await broker.publish(
    held.map(({ name }) => encodeWorkerCommand(topology, name, setAsideCommand, { for_ms: 0 })),
  )
  return promptWorkers(target, fleet)
}

/** Restores the markers on a broker that has lost them, as the one in memory does at every restart. */
export function keepWorkerPauses(fleet: Fleet): Service {
  const { clock, logger } = fleet.deps
  const loop = new Loop()
  const restore = async (): Promise<number> => {
    await restoreMarkers(fleet).catch((error: unknown) =>
      logger.debug({ err: messageOf(error) }, 'the pauses of workers were not checked'),
    )
    return restoreEveryMs
  }
  return {
    name: 'worker-pauses',
    start: async () => {
      await within(firstRestoreMs, restore(), clock)
      loop.start(clock, restoreEveryMs, restore)
    },
    // A pass may wait for the broker, which is stopped after this service.
    stop: async () => void loop.stop(),
  }
}

async function restoreMarkers(fleet: Fleet): Promise<void> {
  const { store } = fleet.deps
  for (const pause of await store.listWorkerPauses())
    for (const { broker, control } of fleet.reachableSites) {
      const [key, marker] = [pauseKey(pause), markerOf(pause, fleet)]
      if ((await broker.depths([marker])).length > 0) continue
      await declareMarker(broker, marker)
      const isResumed = (await store.listWorkerPauses()).every((each) => pauseKey(each) !== key)
      if (isResumed) await broker.deleteQueue(marker)
      await control.broadcast(readCommand, { key })
    }
}

/** Workers read a label without a value as `true`. */
const normalize = ({ kind, name }: PauseTarget): PauseTarget => ({
  kind,
  name: kind === 'label' && !name.includes('=') ? `${name}=true` : name,
})

const markerOf = (target: PauseTarget, { deps }: Fleet): string =>
  pauseMarker(pauseKey(target), deps.topology.prefix)

function requireBrokers({ sites }: Fleet): void {
  if (sites.some(({ broker }) => broker.state !== 'open'))
    throw new AppError('BROKER_UNAVAILABLE', 'a broker takes no messages now; nothing was changed')
}

async function deleteMarkers(target: PauseTarget, fleet: Fleet): Promise<void> {
  for (const { broker } of fleet.sites) await broker.deleteQueue(markerOf(target, fleet))
}

async function findWorkers(target: PauseTarget, { survey }: Site): Promise<WorkerInfo[]> {
  const key = pauseKey(target)
  return (await survey.list()).filter(
    ({ alive, name, offer }) =>
      alive && listPauseKeys(name, offer?.host, offer?.capacity?.labels).includes(key),
  )
}

/** Sends one small broadcast on each broker. Only the workers that it concerns read their markers and answer. */
async function promptWorkers(target: PauseTarget, fleet: Fleet): Promise<WorkerPauseChangeView> {
  const change: WorkerPauseChangeView = { ...target, paused: 0, resumed: 0, unanswered: [] }
  const prompt = async (site: Site): Promise<void> => {
    const expected = await findWorkers(target, site)
    const missing = new Set(expected.map(({ name }) => name))
    const allAnswered = new AbortController()
    const onReply = (worker: string, answer: unknown): void => {
      const isPaused = (answer as { is_paused?: unknown } | null)?.is_paused
      if (typeof isPaused !== 'boolean') return
      change[isPaused ? 'paused' : 'resumed'] += 1
      if (missing.delete(worker) && missing.size === 0) allAnswered.abort()
    }
    // Heartbeats do not show the labels of task workers, so some may answer although none is expected.
    const timeout = missing.size > 0 ? answerTimeoutS : 0.25
    await site.control
      .request(readCommand, { key: pauseKey(target) }, { timeout, onReply, signal: allAnswered.signal })
      // The change is stored, so it must be answered and audited even if the broker fails now.
      .catch(() => undefined)
    site.survey.invalidate()
    change.unanswered = [...change.unanswered, ...missing].slice(0, mostNamed)
  }
  await Promise.all(fleet.sites.map(prompt))
  return change
}
