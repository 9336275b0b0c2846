import { matchDatasetName, type DatasetView } from '@celeriac/contracts/http'

/** The listed data set that a name or an id in a document means. An ambiguous name means none. */
export function pickDataset(datasets: readonly DatasetView[], reference: unknown): DatasetView | undefined {
  if (typeof reference !== 'string' || /^\d+$/.test(reference))
    return datasets.find(({ id }) => id === Number(reference))
  const found = matchDatasetName(datasets, reference)
  return found.length === 1 ? found[0] : undefined
}

/** Returns the value if it is a name or an id, and nothing if it refers to a value of the run. */
export const readDatasetReference = (value: unknown): string[] =>
  typeof value === 'number' || (typeof value === 'string' && value !== '' && !value.includes('${{'))
    ? [String(value)]
    : []

/** Data sets that share a name are told apart by their team and time. */
export const labelDataset = (
  datasets: readonly DatasetView[],
  { id, name, team, created_at: at }: DatasetView,
): string =>
  datasets.some((other) => other.id !== id && other.name === name)
    ? [name, team ?? [], new Date(at).toLocaleString()].flat().join(' · ')
    : name
