import type { TaskWorker } from '@celeriac/tasks'

type Pausable = Pick<TaskWorker, 'pauseOperators' | 'resumeOperators'>

/** Gives each guard a switch of its own. Operators resume only when no guard holds them. */
export function sharePause(worker: Pausable): (guard: string) => Pausable {
  const reasons = new Map<string, string>()
  const apply = (): void =>
    reasons.size === 0 ? worker.resumeOperators() : worker.pauseOperators([...reasons.values()].join('; '))
  return (guard) => ({
    pauseOperators(reason = guard) {
      reasons.set(guard, reason)
      apply()
    },
    resumeOperators() {
      if (reasons.delete(guard)) apply()
    },
  })
}
