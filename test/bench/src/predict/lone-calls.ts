/** The latency of lone predictions over HTTP: one call after the other, warm, with percentiles over all turns. */
import { quantile } from '../tasks/report.ts'
import { timeCalls, type HttpTarget } from './http-load.ts'
import type { SubjectName } from './report.ts'

export interface LoneSubject {
  readonly subject: SubjectName
  readonly model: string
  readonly target: HttpTarget
}

export interface LoneOptions {
  /** Counted calls of each subject and model. */
  readonly calls: number
  readonly warmUp: number
}

const callsPerTurn = 100
/** Each turn opens a connection, and finds the processor's caches filled by another subject. */
const uncountedPerTurn = 10

/** The subjects take short turns in alternating order, so that a disturbance of the machine lands in every tail. */
async function takeTurns(
  subjects: readonly LoneSubject[],
  calls: number,
): Promise<Map<LoneSubject, number[]>> {
  const taken = new Map(subjects.map((each): [LoneSubject, number[]] => [each, []]))
  for (let turn = 0; turn * callsPerTurn < calls; turn++)
    for (const each of turn % 2 === 0 ? subjects : subjects.toReversed())
      taken.get(each)?.push(...(await timeCalls(each.target, callsPerTurn, uncountedPerTurn)))
  return taken
}

const round = (value: number): number => Number(value.toFixed(3))

/** Returns the fields of one line per subject and model. A ratio is Celeriac's time over RabbitMQ divided by the subject's. */
export async function measureLoneCalls(
  subjects: readonly LoneSubject[],
  { calls, warmUp }: LoneOptions,
): Promise<readonly object[]> {
  await takeTurns(subjects, warmUp)
  const figures = [...(await takeTurns(subjects, calls))].map(([{ subject, model }, taken]) => ({
    subject,
    model,
    calls: taken.length,
    p50: round(quantile(taken, 0.5)),
    p90: round(quantile(taken, 0.9)),
    p99: round(quantile(taken, 0.99)),
  }))
  return figures.map((each) => {
    const ours = figures.find(({ subject, model }) => subject === 'celeriac_amqp' && model === each.model)
    if (ours === undefined || ours === each) return each
    return { ...each, p50_ratio: round(ours.p50 / each.p50), p99_ratio: round(ours.p99 / each.p99) }
  })
}
