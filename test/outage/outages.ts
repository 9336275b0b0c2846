import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { expect } from 'vitest'
import { gatherEvidence } from '../chaos/evidence.ts'
import type { Fault } from '../chaos/faults.ts'
import { recordChanges } from '../chaos/history.ts'
import { prove } from '../chaos/proof.ts'
import { documentOf, type RunPlan } from '../chaos/run-plans.ts'
import { Submitter } from '../chaos/submitter.ts'
import { finalStates } from '../support/api-client.ts'
import { undoOnFailure } from '../support/clean-up.ts'
import { createFillableDisk, type FillableDisk } from '../support/fillable-disk.ts'
import { Fleet, type FleetOptions, type Member } from '../support/fleet.ts'
import type { Outage } from './outage-kinds.ts'

/** A fleet that loses one dependency after another while it has work. */
export class Outages {
  /** These runs were accepted, but write nothing to the ledger. */
  readonly otherRuns: { id: string }[] = []
  readonly fleet: Fleet
  readonly #disk: FillableDisk
  readonly #ledger: string
  readonly #submitter: Submitter
  readonly #faults: Fault[] = []
  #runs = 0

  private constructor(fleet: Fleet, disk: FillableDisk) {
    this.fleet = fleet
    this.#disk = disk
    this.#ledger = join(fleet.platform.scratchDir, 'ledger.jsonl')
    this.#submitter = new Submitter(fleet, this.#ledger)
  }

  static async start({ schedulers, env }: Pick<FleetOptions, 'schedulers' | 'env'>): Promise<Outages> {
    const disk = await createFillableDisk()
    const fleet = await Fleet.start({
      schedulers,
      workers: 1,
      env: {
        ...env,
        CELERIAC_ALGORITHMS_DIR: join(import.meta.dirname, '..', 'chaos', 'algorithms'),
        CELERIAC_ARTIFACT_URL: pathToFileURL(disk.path).href,
        CELERIAC_MIN_FREE_DISK: String(disk.minFreeMib),
      },
    }).catch(async (error: unknown) => {
      await disk.remove()
      throw error
    })
    const outages = new Outages(fleet, disk)
    await undoOnFailure(
      () => recordChanges(fleet.platform.databaseUrl),
      () => outages.destroy(),
    )
    return outages
  }

  /** Causes the outage under two open runs. New runs must be refused meanwhile, and all must succeed afterwards. */
  async expectRecoveryFrom(outage: Outage, meanwhile?: () => Promise<void>): Promise<void> {
    const { rabbit, postgres, members } = this.fleet
    const dependencies = { rabbit, postgres, disk: this.#disk }
    await this.submit()
    await this.submit()
    const beganAt = Date.now()
    await outage.begin(dependencies)
    const refused = this.#plan()
    try {
      await this.#expectRefusals(outage, refused)
      await meanwhile?.()
    } finally {
      await outage.end(dependencies)
      this.#faults.push({ kind: 'broker_killed', target: outage.name, beganAt, endedAt: Date.now() })
    }
    await Promise.all(members.map((member) => member.ready()))
    await this.#submitter.submit(refused)
    await this.expectAllToSucceed()
  }

  /** Returns the id of a new run, whose first operator takes this long. */
  async submit(seconds?: number): Promise<string> {
    await this.#submitter.submit(this.#plan(seconds))
    return this.#submitter.accepted.at(-1)!.id
  }

  async expectAllToSucceed(): Promise<void> {
    for (const { id } of this.#submitter.accepted) {
      const run = await this.fleet.schedulers[0]!.api.waitFor(id, finalStates)
      expect(run.state, JSON.stringify(run.operators.map(({ error }) => error))).toBe('succeeded')
    }
  }

  async expectLedgerToHold(outageCount: number): Promise<void> {
    const evidence = await gatherEvidence(
      this.fleet,
      this.#submitter.accepted,
      this.#faults,
      this.#ledger,
      this.otherRuns,
    )
    expect(prove(evidence).violations).toEqual([])
    expect(evidence.runs.length).toBeGreaterThanOrEqual(3 * outageCount)
  }

  async destroy(): Promise<void> {
    await this.fleet.destroy()
    await this.#disk.remove()
  }

  async #expectRefusals({ schedulers, worker, refusal }: Outage, refused: RunPlan): Promise<void> {
    for (const scheduler of this.fleet.schedulers) {
      await expectFailingCheck(scheduler, schedulers)
      // Until the outage counts as one, a run is accepted where it can be stored.
      await expect.poll(() => this.#tryToSubmit(scheduler, refused)).toMatchObject(refusal)
      const { retryAfter } = await this.#tryToSubmit(scheduler, refused)
      expect(Number(retryAfter)).toBeGreaterThan(0)
    }
    for (const member of this.fleet.workers)
      if (worker === null) await expect.poll(async () => (await member.readiness()).status).toBe(200)
      else await expectFailingCheck(member, worker)
  }

  /** The run has one operator that is caught in the middle, and one behind it. */
  #plan(seconds = 0.5): RunPlan {
    return {
      name: `outage-${this.#runs++}`,
      operators: [
        { id: 'a', upstream: [], seconds, fails: false },
        { id: 'b', upstream: ['a'], seconds: 0, fails: false },
      ],
      endOf: { a: 'succeeded', b: 'succeeded' },
      end: 'succeeded',
    }
  }

  async #tryToSubmit({ url }: Member, plan: RunPlan) {
    const answer = await fetch(`${url}/api/v1/runs`, {
      method: 'POST',
      headers: {
        authorization: 'Bearer test-token',
        'content-type': 'application/yaml',
        'idempotency-key': plan.name,
      },
      body: documentOf(plan, this.#ledger),
      signal: AbortSignal.timeout(10_000),
    })
    const { code = null } = (await answer.json()) as { readonly code?: unknown }
    return { status: answer.status, retryAfter: answer.headers.get('retry-after'), code }
  }
}

async function expectFailingCheck(member: Member, name: string): Promise<void> {
  await expect.poll(async () => JSON.parse((await member.readiness()).body).checks[name]).not.toBe('ok')
  await expect.poll(async () => (await member.readiness()).status).toBe(503)
}
