/** The documented results, as rules over what a play has seen. Each fault begins with the name of its rule. */
import type { Call, Event, play } from './fleet.ts'

/** The default of `waitForNewerWorker`. */
const deployWaitMs = 600_000

type Play = Awaited<ReturnType<typeof play>>

const distinct = (events: readonly Event[], field: string) => [...new Set(events.map((each) => each[field]))]

export function findFaults(played: Play): string[] {
  const { calls, events, failures } = played
  const lanes = new Map(calls.map((call) => [`${call.task}/${call.key}`, call]))
  return [
    ...calls.flatMap((call) => [...checkCall(call, played)]),
    ...[...lanes.values()].flatMap((call) => [...checkLane(call, played)]),
    ...events.flatMap(({ is, id, due }) => (is === 'tick' && !due ? `due time: ${id} has none` : [])),
    ...failures.map(({ id, error }) => `no failure is left: ${id} has ${error.message}`),
  ]
}

function* checkCall({ n, spec, ids, newField }: Call, { calls, events, ends }: Play) {
  const own = events.filter((each) => each.n === n)
  const all = (is: string, name?: string) => own.filter((each) => each.is === is && each.name === name)
  const [runs, end] = [all('run'), ends.get(n)]
  const kills = events.filter(({ is }) => is === 'kill').length
  const isRevoked = all('revoked').length > 0
  if (end?.status !== 'SUCCESS' && !(isRevoked && /REVOKED|FAILURE/.test(end?.status)))
    yield `every call ends: ${n} is ${end?.status ?? 'PENDING'}`
  const isMerged = spec.limit === 'unique' || spec.limit === 'debounce'
  if (end?.status === 'SUCCESS' && !isMerged && (end.result !== n || all('applied').length === 0))
    yield `own result: ${n} has ${end.result}`
  if (all('applied').length > 1 + kills) yield `once: ${n} was applied ${all('applied').length} times`
  if (runs.some(({ tenant }) => tenant !== `tenant${n}`)) yield `headers: ${n} lost its tenant`
  if (distinct(runs, 'time').length > 1)
    yield `time: ${n} was made at ${distinct(runs, 'time').join(' and ')}`

  for (const { at, type, error } of all('retry'))
    if (/NotRegistered|TypeError|StepError/.test(type) && at < all('call')[0].at + deployWaitMs && !isMerged)
      yield `a call waits for a newer worker: ${n} failed early with ${error}`
  const [corrected] = all('retry').filter(({ isRefused }) => isRefused)
  for (const run of newField === null ? [] : runs.filter(({ at }) => at < (corrected?.at ?? Infinity)))
    // A durable call that has started goes on after a rollback, with the fields that the old code knows.
    if (run[newField] !== 'new' && !(spec.isDurable && run !== runs[0]))
      yield `new fields arrive: ${n} ran without ${newField}`

  for (const { id, error } of all('retry')) {
    const { length } = all('onFailure').filter((each) => each.id === id && each.error === error)
    if (error === `call ${n} is broken` && (length < 1 || length > 1 + kills))
      yield `onFailure runs once: it ran ${length} times for ${id}`
  }
  for (const { id } of all('onFailure'))
    if (!isRevoked && !all('retry').some((each) => each.id === id))
      yield `onFailure is final: ${id} is not a listed failure`
  for (const look of all('look')) {
    const { id, state, input, tags } = look
    const last = own.slice(0, own.indexOf(look)).findLast((each) => each.id === id && each.is !== 'look')
    const isWrong =
      state === 'unknown' ||
      (input !== null && input.n !== n) ||
      // The application that retries and looks does not declare the new task, and so cannot derive its tags.
      (spec.hasTags && (spec.name !== 'after' || id === ids[0]) && tags.join() !== `call:${n}`) ||
      (state === 'succeeded' && ids.at(-1) !== id) ||
      (state === 'failed' && !isRevoked && !all('retry').some((each) => each.id === id)) ||
      (last?.is === 'work' && kills === 0 && state !== 'running')
    if (isWrong) yield `a call is found: ${n} shows as ${JSON.stringify(look)}`
  }

  // A run that has begun finishes, but no other starts, not even a retry.
  for (const revoked of all('revoked')) {
    const later = own.slice(own.indexOf(revoked)).find(({ is }) => is === 'run')
    if (later !== undefined) yield `cancelled: ${n} ran as ${later.id} after ${ids[0]} was revoked`
  }
  if (!spec.isDurable) return
  const isDuplicate = (other: Call) =>
    other.spec.limit === 'unique' &&
    events.some(({ is, id, error }) => is === 'retry' && id === other.ids[0] && /is broken/.test(error)) &&
    !events.some(({ is, id }) => is === 'run' && id === other.ids[0])
  if (isDuplicate(calls[n]) && all('step', 'user').length > 0) yield `once: the duplicate ${n} began again`
  // The retries of merged calls go on from each other, so their steps belong to no single call.
  if (calls.some((other) => other.spec === spec && other.key === calls[n].key && isDuplicate(other))) return

  const firstRun = own.indexOf(runs[0])
  const refusal = all('retry').find((each) => each.isRefused && firstRun >= 0 && own.indexOf(each) > firstRun)
  const [created] = all('step', 'user')
  // A kill can come before the input is recorded, and then the call has not been accepted.
  if (refusal !== undefined && created !== undefined)
    yield `input is accepted once: ${n} failed with ${refusal.error}`
  const refs = distinct(
    runs
      .filter((run) => own.indexOf(run) > own.indexOf(created))
      .concat(runs.findLast((run) => own.indexOf(run) < own.indexOf(created)) ?? []),
    'ref',
  )
  if (created !== undefined && refs.length > 1) yield `input stays: ${n} saw ${refs.join(', ')}`
  for (const name of ['user', 'hold', 'release', 'mail']) {
    const steps = all('step', name)
    if (steps.length > 1 + kills) yield `once: the step ${name} of ${n} ran ${steps.length} times`
    if (distinct(steps, 'key').length > 1) yield `keys: the step ${name} of ${n} has several`
  }
  if (distinct(all('work'), 'key').length > 1) yield `keys: the step charge of ${n} has several`
  const hasRenamed = events.some(({ is, version }) => is === 'deploy' && version === 'renamed')
  for (const { type, error } of all('retry'))
    if (type === 'StepError' && !hasRenamed) yield `honest changes do not stop a call: ${n} has ${error}`
  // Only a rollback lets the first release finish a call that a later one has worked on.
  const isRolledBack = events.some(({ is }) => is === 'roll back')
  const [newer, [mail]] = [
    own.find(({ is, version }) => is === 'step' && version !== 'first'),
    all('step', 'mail'),
  ]
  if (newer === undefined || end?.result !== n || all('step', 'release').length > 0) return
  if (!isRolledBack || (mail.at > newer.at && mail.at < newer.at + deployWaitMs))
    yield `newer code: ${n} succeeded without the step release`
}

function* checkLane({ task, key, spec }: Call, { calls, events, ends }: Play) {
  const members = calls.filter((call) => call.task === task && call.key === key).map(({ n }) => n)
  const own = events.filter(({ n }) => members.includes(n))
  const applied = own.filter(({ is }) => is === 'applied').map(({ n }) => n)
  const hasKills = events.some(({ is }) => is === 'kill')
  const most = { concurrency: 2, ordered: 1, unique: 1, debounce: 1 }[spec.limit] ?? Infinity
  let working = 0
  for (const { is, n } of hasKills ? [] : own) {
    working += Number(is === 'work') - Number(is === 'applied' || is === 'broke')
    if (working > most) yield `limit: ${n} is one of ${working} runs of ${task}/${key}`
  }
  if (spec.limit === 'debounce') {
    const answered = members.filter((n) => ends.get(n)?.status === 'SUCCESS')
    // The worker of a killed run has not said that it was applied.
    const known = hasKills ? applied.filter((n) => ends.get(n)?.result === n) : applied
    if (known.some((n, index) => n < known[index - 1]))
      yield `newest wins: ${task}/${key} applied ${applied.join(', ')}`
    for (const n of answered)
      if (ends.get(n).result < n) yield `newest wins: ${n} got the result of ${ends.get(n).result}`
  }
  if (spec.limit !== 'ordered') return
  const startOf = (id: unknown) => own.findIndex((each) => each.is === 'run' && each.id === id)
  const loops = events.filter(({ is }) => is === 'loop')
  for (const sent of own.filter(({ is }) => is === 'retried')) {
    const { how } = own.findLast((each) => each.is === 'retry' && each.id === sent.of)
    const loop = loops.findLast((each) => events.indexOf(each) < events.indexOf(sent))
    const earlier = events
      .slice(events.indexOf(loop), events.indexOf(sent))
      .filter((each) => each.is === 'retried' && members.includes(each.n) && each.n > sent.n)
    if (how === 'alone' || earlier.length === 0) continue
    if (how === 'retry all') yield `oldest first: ${earlier[0].n} was retried before ${sent.n}`
    else if (!events.slice(events.indexOf(loop)).some(({ text }) => /out of order/.test(text)))
      yield `a retry out of order warns: ${earlier[0].n} went before ${sent.n}`
  }
  const firsts = members.map((n) => startOf(calls[n].ids[0])).filter((index) => index >= 0)
  if (firsts.some((index, at) => index < firsts[at - 1])) yield `order: ${task}/${key} started out of order`
}
