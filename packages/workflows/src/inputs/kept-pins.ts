import {
  listCalledDags,
  readPinNotes,
  toPinNotes,
  type DagPlan,
  type RunHead,
  type Store,
} from '@celeriac/core'

type Pins = RunHead['datasets']

/**
 * A run that redoes the work of `source` reads the current data sets, with two exceptions. It reads the version that
 * caused the source. And it starts from the version that the source built its own write on, or that change would be made twice.
 */
export async function keepPins(
  own: Pins,
  plan: DagPlan,
  source: RunHead,
  store: Pick<Store, 'findDatasetWriter'>,
): Promise<Pins> {
  const causes = readPinNotes('cause', source.datasets)
  const bases: Record<string, Pins[string]> = {}
  for (const [id, pin] of Object.entries(readPinNotes('base', source.datasets)))
    // An upload since then has discarded the write. A pin without a format only names what a child has read.
    if ('format' in pin && (await store.findDatasetWriter(Number(id))) !== null) bases[id] = pin
  const hasChildren = listCalledDags(plan).length > 0
  const kept = Object.entries({ ...causes, ...bases }).filter(([id]) => hasChildren || Object.hasOwn(own, id))
  return { ...own, ...Object.fromEntries(kept), ...toPinNotes('cause', causes), ...toPinNotes('base', bases) }
}
