// Marks a test or suite as left out when testkit's `needs` stopped it. Only the first error counts: later ones come from
// hooks that clean up what was never set up.
import { TestRunner } from 'vitest'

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
    return super.onAfterRunSuite(suite)
  }
}
