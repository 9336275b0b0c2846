import { AppError } from '@celeriac/core'
import type { TaskRegistry } from '../worker/plain/app/registered-task.ts'
import type { TaskDeclaration } from './task-declaration.ts'

/** The tasks that a program has declared. */
export class DeclaredTasks implements TaskRegistry {
  readonly #tasks = new Map<string, TaskDeclaration>()
  readonly #watchers = new Set<(name: string) => void>()

  /** @throws AppError CONFIG_INVALID for a name that is taken, empty, or Celery's own */
  add(task: TaskDeclaration): void {
    const { name } = task
    const fault = this.#tasks.has(name)
      ? 'a task with this name is already declared'
      : name === '' || name.length > 255
        ? 'a task name must have 1 to 255 characters'
        : /^celery\.(?!ping$)/.test(name)
          ? 'names that begin with celery. are reserved'
          : null
    if (fault !== null) throw new AppError('CONFIG_INVALID', fault, { details: { task: name } })
    this.#tasks.set(name, task)
    for (const onTask of this.#watchers) onTask(name)
  }

  watch(onTask: (name: string) => void): () => void {
    this.#watchers.add(onTask)
    return () => void this.#watchers.delete(onTask)
  }

  find(name: string): TaskDeclaration | null {
    return this.#tasks.get(name) ?? null
  }

  names(): readonly string[] {
    return [...this.#tasks.keys()].toSorted()
  }
}
