/** Released names that are no part of the domain. Iris is a feature of the scheduler, with its own port. */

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
