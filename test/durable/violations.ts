import type { LogLine } from '../support/task-fleet.ts'

/** A workflow runs at most this many steps at a time, so one fault can cost it this many. */
const stepsAtOnce = 2

/** Every line of these events must have the same value in this field, for one name in one workflow. */
const constants: Record<string, readonly [field: string, violation: string]> = {
  ran: ['key', 'ran with two keys'],
  answered: ['author', 'gave the outcomes of two runs'],
  chose: ['branch', 'took both branches'],
  child: ['id', 'was called under two ids'],
}

/** Judges the steps of all workflows by the handlers' log alone. */
export function findViolations(log: readonly LogLine[]): string[] {
  const violations = new Set<string>()
  const firsts = new Map<string, LogLine & { position: number }>()
  const beginnings = new Map<string, number>()
  const thawed = new Set<number>()
  const keyOwners = new Map<string, string>()
  for (const [position, line] of log.entries()) {
    const { event, pid, execution } = line
    if (event === 'began') beginnings.set(execution, position)
    if (event === 'thawed') thawed.add(pid)
    if (!(event in constants)) continue
    const [step, [field, violation]] = [describeStep(line), constants[event]!]
    const first = firsts.get(`${event} ${step}`)
    if (first === undefined) firsts.set(`${event} ${step}`, { ...line, position })
    else if (first[field] !== line[field]) violations.add(`${step} ${violation}`)
    if (event !== 'ran') continue

    if ((keyOwners.get(line.key) ?? step) !== step) violations.add(`${step} has the key of another step`)
    keyOwners.set(line.key, step)
    const answer = firsts.get(`answered ${step}`)
    if (answer === undefined) continue
    // A process that was frozen past its lease runs beside its successor until one of them next writes to the journal.
    const isStale =
      thawed.has(pid) || (thawed.has(answer.pid) && beginnings.get(execution)! < answer.position)
    if (!isStale) violations.add(`${step} ran again after it was recorded`)
  }

  const wasted = new Map<string, number>()
  for (const line of log.filter(({ event }) => event === 'ran')) {
    if (firsts.get(`answered ${describeStep(line)}`)?.author === line.execution) continue
    wasted.set(line.execution, (wasted.get(line.execution) ?? 0) + 1)
    if (wasted.get(line.execution)! > stepsAtOnce)
      violations.add(`workflow ${line.flow} kept running steps that another execution recorded`)
  }
  return [...violations]
}

const describeStep = ({ flow, name }: LogLine): string => `${name} of workflow ${flow}`
