import { randomBytes } from 'node:crypto'

/** A name for a database or virtual host. It holds the id of the run, by which `npm test` finds what was left behind. */
export function uniqueName(purpose: string): string {
  return `${purpose}_${process.env['TEST_RUN_ID'] ?? 'own'}_${randomBytes(6).toString('hex')}`
}
