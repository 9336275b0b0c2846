/** Celeriac's side of the comparison on Redis: called by the driver, run by `celeriac worker --import`. */
import { Celeriac } from '@celeriac/tasks'
import { z } from 'zod'
import { printMark } from './marks.ts'

export function redisApp(broker: string) {
  const application = new Celeriac({ broker, backend: 'disabled://' })
  return {
    application,
    noop: application.task('bench.noop', z.tuple([]), () => null, { ignoreResult: true }),
    mark: application.task('bench.mark', z.tuple([]), printMark, { ignoreResult: true }),
  }
}

// oxlint-disable-next-line node/no-process-env -- the configuration of this program
const url = process.env['BENCH_REDIS_BROKER']
/** Null in the driver, which makes its own. */
export const app = url === undefined ? null : redisApp(url).application
