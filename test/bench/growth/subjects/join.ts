import { aPlan, RunHarness } from '../../../../packages/core/test/builders.ts'
import type { GrowthSubject } from '../subject.ts'

/** Each size is repeated until so many operators have ended, so that small ones are measured as exactly as large ones. */
const operatorsPerSize = 100_000
const failure = { code: 'TASK_FAILED', message: 'no' } as const

function microsecondsPerJoin(size: number): number {
  const after = Array.from({ length: size }, (_, at) => `o${at}`)
  const plan = aPlan([...after.map((id) => ({ id })), { id: 'join', after, rule: 'all_done' }])
  const rounds = Math.ceil(operatorsPerSize / size)
  const before = process.cpuUsage()
  for (let round = 0; round < rounds; round += 1) {
    const harness = new RunHarness(plan).start()
    for (let ordinal = 0; ordinal < size; ordinal += 1)
      harness.send({
        type: 'failed',
        ordinal,
        attempt: 1,
        failure,
        retryable: false,
        worker: null,
        startedAt: null,
      })
    if (harness.task('join').state !== 'ready') throw new Error('the join was not decided')
  }
  const { user, system } = process.cpuUsage(before)
  return (user + system) / rounds
}

/** The state machine alone, while every upstream operator of one `all_done` join fails. */
export const subject: GrowthSubject = {
  of: 'upstream operators',
  cost: 'ms of processor time',
  sizes: [100, 1_000, 10_000],
  async prepare() {
    // The first round is for the compiler.
    microsecondsPerJoin(100)
    return async (size) => {
      const microseconds = microsecondsPerJoin(size)
      return { cost: microseconds / 1_000, us_per_operator: microseconds / size }
    }
  },
}
