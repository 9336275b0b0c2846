/** Released names that have been replaced. */
import { grantSlots } from './dispatch/dispatch-policy.ts'
import type { ExecutorUsage, Surpluses, WaitingRun } from './dispatch/pool-shares.ts'

export {
  /** @deprecated Use `compareRuns`. */ compareRuns as compareClaims,
} from './dispatch/dispatch-policy.ts'
export {
  /** @deprecated Use `accrueSurpluses`. */ accrueSurpluses as carryLeads,
  /** @deprecated Use `measureUsage`. */ measureUsage as standingsOf,
  /** @deprecated Use `surplusKey`. */ surplusKey as leadKey,
  /** @deprecated Use `ExecutorUsage`. */ type ExecutorUsage as ExecutorStanding,
  /** @deprecated Use `PoolUsage`. */ type PoolUsage as PoolStanding,
  /** @deprecated Use `ResourceClass`. */ type ResourceClass as OperatorKind,
  /** @deprecated Use `Surpluses`. */ type Surpluses as Leads,
  /** @deprecated Use `WaitingRun`. */ type WaitingRun as Claim,
} from './dispatch/pool-shares.ts'

/** @deprecated Pass these to `grantSlots` as arguments. */
export interface Contest {
  readonly standings: readonly ExecutorUsage[]
  readonly leads: Surpluses
  readonly reserveOf: (usage: ExecutorUsage) => number
}

/** @deprecated Use `grantSlots`. */
export const assignSlots = ({ standings, leads, reserveOf }: Contest, most: number): WaitingRun[] =>
  grantSlots(standings, leads, reserveOf, most).map(({ run }) => run)

// Iris is no part of the domain. It is a feature of the scheduler, with its own port.

/** @deprecated Use the Iris routes of the HTTP API. */
export type IrisMeasures = Readonly<Record<'sepalLen' | 'sepalWidth' | 'petalLen' | 'petalWidth', number>>
/** @deprecated Use the Iris routes of the HTTP API. */
export type NewIris = IrisMeasures & { readonly category: string }
/** @deprecated Use the Iris routes of the HTTP API. */
export type IrisRow = NewIris & { readonly id: number }
/** @deprecated Use the Iris routes of the HTTP API. */
export type IrisChange = Partial<NewIris> & { readonly id: number }

/** @deprecated Use the Iris routes of the HTTP API. `Store` has these methods only because they were released. */
export interface IrisStore {
  listIris(): Promise<readonly IrisRow[]>
  findIris(id: number): Promise<IrisRow | null>
  createIris(row: NewIris, limit: { readonly maxRows: number }): Promise<IrisRow | null>
  updateIris(change: IrisChange): Promise<IrisRow | null>
  deleteIris(id: number): Promise<boolean>
  findIrisDataset(sha256: string): Promise<number | null>
  keepIrisDataset(dataset: { readonly sha256: string; readonly datasetId: number }): Promise<void>
}
