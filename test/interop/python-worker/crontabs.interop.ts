import { execFileSync } from 'node:child_process'
import { celeryCronTimes } from '@celeriac/dag/schedule'
import { expect, test } from 'vitest'
import { python } from '../stock-celery.ts'

test("a crontab is due when Celery's is, also when the clocks change", () => {
  const printed = execFileSync(python, ['crontabs.py'], { cwd: import.meta.dirname, encoding: 'utf8' })
  for (const { cron, zone, times } of JSON.parse(printed) as {
    cron: string
    zone: string
    times: number[]
  }[]) {
    const ours = celeryCronTimes(cron, zone)
    const [from, due] = [times.slice(0, -1), times.slice(1)]
    const name = `${cron} ${zone} from ${new Date(from[0]).toISOString()}`
    expect(
      from.map((at) => ours.next(at)),
      name,
    ).toEqual(due)
    expect(
      due.map((at) => ours.next(at - 1)),
      name,
    ).toEqual(due)
    expect(ours.last(due[2] + 1, 2), name).toEqual([due[2], due[1]])
  }
})
