import type { ModelView } from '@celeriac/contracts/http'

/** A model as one line of the list. */
export interface ModelLine {
  readonly name: string
  readonly team?: string | undefined
  readonly newest: ModelView
  /** Answers requests that name no version; null: all are archived. */
  readonly serving: ModelView | null
  readonly versions: number
}

interface Hold {
  readonly reason?: string
  readonly alias?: string | null
  readonly serves?: true
  readonly needs_consent?: true
  readonly rolled_back?: true
}

export const holdOf = ({ deployment }: Pick<ModelView, 'deployment'>) =>
  deployment['held'] as Hold | null | undefined

/** The same rule as the server's: the champion, else the newest that is neither archived nor held, else one that served before an upgrade. */
const servingOf = (versions: readonly ModelView[]): ModelView | null =>
  versions.find(({ aliases }) => aliases.includes('champion')) ??
  versions.find(({ archived_at: archived, deployment }) => archived === null && !('held' in deployment)) ??
  versions.find(
    ({ archived_at: archived, deployment }) => archived === null && holdOf({ deployment })?.serves,
  ) ??
  null

/** @param versions newest first, of any number of models; the lines keep that order */
export function modelLines(versions: readonly ModelView[]): readonly ModelLine[] {
  const byName = new Map<string, ModelView[]>()
  for (const version of versions) byName.set(version.name, [...(byName.get(version.name) ?? []), version])
  return [...byName].map(([name, of]) => {
    const sorted = of.toSorted((a, b) => b.version - a.version)
    return {
      name,
      team: sorted[0]?.team,
      newest: sorted[0] as ModelView,
      serving: servingOf(sorted),
      versions: sorted.length,
    }
  })
}

/** What the deploying operator said: text, or nothing. */
export function deployedText({ deployment }: Pick<ModelView, 'deployment'>, key: string): string {
  const value = deployment[key]
  return typeof value === 'string' ? value : ''
}

/** The server holds back the versions that a trial run registers, and records that as the reason. */
export const isFromTrial = ({ deployment }: Pick<ModelView, 'deployment'>): boolean =>
  holdOf({ deployment })?.reason === 'draft'

export const isHeldForDoubt = (model: Pick<ModelView, 'deployment' | 'aliases'>): boolean =>
  holdOf(model)?.reason === 'doubtful' && holdOf(model)?.rolled_back !== true && model.aliases.length === 0

/** A comparison prepares the same rows in another way, which changes only `data_hash`. Older versions have no other hash. */
export function haveSameRows(
  one: Pick<ModelView, 'deployment'>,
  other: Pick<ModelView, 'deployment'>,
): boolean {
  const isSame = (key: string): boolean => deployedText(one, key) === deployedText(other, key)
  return isSame('data_hash') || (isSame('rows_hash') && deployedText(one, 'rows_hash') !== '')
}
