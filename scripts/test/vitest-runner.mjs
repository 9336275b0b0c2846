// Adds to vitest's results which tests were left out, and the CPU time of each file.
import { TestRunner } from 'vitest'
import { readTreeSeconds, startMeter } from './cpu-time.mjs'

// A worker runs one file at a time, so the time since the previous file ended belongs to this one, imports included.
const takeCpuSeconds = startMeter(readTreeSeconds)

/** Testkit's `needs` stops a test or suite. Only the first error counts: later ones come from hooks that clean up. */
function markLeftOut(task) {
  const requirement = task.result?.errors?.[0]?.missingRequirement
  if (requirement === undefined) return
  task.meta.missingRequirement = requirement
  task.result = { state: 'skip' }
}

// oxlint-disable-next-line import/no-default-export -- vitest takes no other
export default class extends TestRunner {
  onAfterRunTask(test) {
    markLeftOut(test)
    return super.onAfterRunTask(test)
  }

  onAfterRunSuite(suite) {
    markLeftOut(suite)
    if (suite === suite.file) suite.meta.cpuSeconds = takeCpuSeconds()
    return super.onAfterRunSuite(suite)
  }
}
