import { execFileSync } from 'node:child_process'
import { readFile } from 'node:fs/promises'
import { finalStates } from '../support/api-client.ts'
import type { Fleet, Member } from '../support/fleet.ts'
import { until } from '../support/until.ts'
import type { Fault } from './faults.ts'
import type { RunPlan } from './run-plans.ts'
import type { Submitter } from './submitter.ts'

interface Note {
  readonly what: string
  readonly attempt: number
  readonly pid: number
}

const maxTries = 5
const plan: Omit<RunPlan, 'name'> = {
  operators: [{ id: 'raced', upstream: [], seconds: 1.5, fails: false }],
  endOf: { raced: 'succeeded' },
  end: 'succeeded',
}

/**
 * Makes two executions of one attempt commit, which random faults hardly ever do. The first is frozen until the second has
 * finished the run. It then commits while its worker is still frozen, so that no revoke can stop it.
 */
export async function raceCommits(fleet: Fleet, submitter: Submitter, ledger: string): Promise<Fault> {
  const beganAt = Date.now()
  for (let index = 0; index < maxTries; index++) {
    await submitter.submit({ ...plan, name: `race-${index}` })
    const { id } = submitter.accepted.at(-1)!
    const { pid } = (await waitForNotes(ledger, id, 'began', 1))[0]!
    const worker = findWorker(fleet, pid)
    worker.process.signal('SIGSTOP')
    process.kill(pid, 'SIGSTOP')
    await fleet.schedulers[0]!.api.waitFor(id, finalStates).finally(() => process.kill(pid, 'SIGCONT'))
    const { length } = await waitForNotes(ledger, id, 'began', 1)
    const [first, second] = await waitForNotes(ledger, id, 'committed', Math.min(length, 2))
    worker.process.signal('SIGCONT')
    await worker.ready()
    // On a busy machine the freeze can come after the hand-over. The successor is then a new attempt, and nothing has raced.
    if (first!.attempt === second?.attempt)
      return { kind: 'worker_frozen', target: worker.name, beganAt, endedAt: Date.now() }
  }
  throw new Error(`no attempt was executed twice in ${maxTries} tries`)
}

function waitForNotes(ledger: string, run: string, what: string, count: number): Promise<Note[]> {
  const read = async (): Promise<Note[]> => {
    const notes = (await readFile(ledger, 'utf8'))
      .split('\n')
      .filter((line) => line.includes(run))
      .map((line) => JSON.parse(line) as Note)
      .filter((note) => note.what === what)
    if (notes.length < count) throw new Error(`${run}: ${notes.length} of ${count} executions ${what}`)
    return notes
  }
  return until(read, { intervalMs: 20 })
}

function findWorker(fleet: Fleet, pid: number): Member {
  if (pid <= 1) throw new Error('the execution belongs to no worker')
  return (
    fleet.workers.find((worker) => worker.process.child.pid === pid) ??
    findWorker(fleet, Number(execFileSync('ps', ['-o', 'ppid=', '-p', String(pid)], { encoding: 'utf8' })))
  )
}
