import { AppError } from '@celeriac/core'
import { noJournal, type AppJournal } from '../journal/app-journal.ts'
import type { LimitedDeclaration } from '../limits/task-limits.ts'

/** Refuses the options that a durable task cannot have. @throws AppError CONFIG_INVALID */
export function checkDurable({ name, declared }: LimitedDeclaration, journal: AppJournal): void {
  if (declared.durable !== true) return
  const problem = [
    !journal.isAvailable && `it needs a store for its steps: ${noJournal}`,
    declared.acksLate === false && 'it would be lost with its worker; remove acksLate: false',
    declared.takesFailure === true && 'an errback with takesFailure cannot wait; let it call a durable task',
    declared.debounce != null && 'a later call would end it halfway; let a debounced task call it',
  ].find(Boolean)
  if (problem) throw new AppError('CONFIG_INVALID', `the task ${name} cannot be durable: ${problem}`)
}
