/** The limited tasks of the benchmark: called by the driver, run by `celeriac worker --import`. */
import { Celeriac } from '@celeriac/tasks'
import { z } from 'zod'
import { printMark, sampleMemory } from './marks.ts'

const options = { ignoreResult: true }
const limited = { ...options, concurrency: { key: ([key]: readonly [string, ...unknown[]]) => key, max: 1 } }

export function limitedApp(broker: string) {
  const application = new Celeriac({ broker, backend: 'disabled://' })
  const holders = new Map<string, () => void>()
  const release = ([key]: readonly [string]): null => {
    holders.get(key)?.()
    return printMark()
  }
  let count = 0
  const act = async ([key, action]: readonly [string, 'hold' | 'noop' | 'mark']): Promise<null> => {
    if (action === 'hold') await new Promise<void>((resolve) => holders.set(key, resolve))
    return action === 'mark' ? printMark() : null
  }
  // Keys take turns, so no call is known to be the last. Marks come after a number of calls instead.
  const countCall = ([, marks]: readonly [string, readonly number[]]): null =>
    marks.includes(++count) ? printMark() : null
  return {
    application,
    keyed: application.task(
      'bench.keyed',
      z.tuple([z.string(), z.enum(['hold', 'noop', 'mark'])]),
      act,
      limited,
    ),
    counted: application.task('bench.counted', z.tuple([z.string(), z.array(z.int())]), countCall, limited),
    mark: application.task('bench.mark', z.tuple([]), printMark, options),
    release: application.task('bench.release', z.tuple([z.string()]), release, options),
  }
}

// oxlint-disable-next-line node/no-process-env -- the configuration of this program
const url = process.env['BENCH_REDIS_BROKER']
if (url !== undefined) setInterval(sampleMemory, 50).unref()
/** Null in the driver, which makes its own. */
export const app = url === undefined ? null : limitedApp(url).application
