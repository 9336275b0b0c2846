import { relativeReference } from '@celeriac/artifacts'
import { readPinNotes, type JsonObject, type RunHead, type Store } from '@celeriac/core'
import { idOf } from './dataset-pins.ts'

export const fileOf = (uri: unknown): unknown =>
  typeof uri === 'string' ? (relativeReference(uri) ?? uri) : uri

/** The data sets of which the run reads an older version, although a run that replaces it would read the current one. */
export async function listReplacedDatasets(
  { datasets: pins }: RunHead,
  store: Pick<Store, 'findDatasets'>,
): Promise<{ readonly id: number; readonly name: string }[]> {
  const kept = { ...readPinNotes('cause', pins), ...readPinNotes('written', pins) }
  const ids = Object.keys(pins).flatMap((key) => (Object.hasOwn(kept, key) ? [] : (idOf(key) ?? [])))
  return (await store.findDatasets(ids))
    .filter(({ id, uri }) => fileOf(uri) !== fileOf((pins[id] as JsonObject | undefined)?.['uri'] ?? uri))
    .map(({ id, name }) => ({ id, name }))
}
