import { flow } from './renamed.ts'
import { declareTasks } from './tasks.ts'

/** It can finish every call, because it still knows the former names of the step and of the task. */
export const declared = (world) =>
  declareTasks(world, {
    names: ['t0', 't1', 'before', 'after'],
    flow,
    durableOptions: { formerSteps: { create: 'register' } },
  })
