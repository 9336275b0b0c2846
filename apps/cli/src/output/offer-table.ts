import type { WorkerView } from '@celeriac/contracts/http'
import type { Io } from '../io.ts'
import { renderTable } from './table.ts'

type Offer = NonNullable<WorkerView['offer']> & Pick<WorkerView, 'name' | 'connections'>

const freeOfAll =
  (kind: keyof NonNullable<Offer['free']>, unit: number) =>
  ({ free, capacity }: Offer): string =>
    free && capacity ? [free, capacity].map((each) => Number((each[kind] / unit).toFixed(2))).join('/') : '-'

const labelsOf = ({ labels }: Offer): string =>
  Object.entries(labels)
    .map(([name, value]) => (value === 'true' ? name : `${name}=${value}`))
    .join(',')

const connectionNames = ({ connections = [] }: Offer): string => connections.map(({ name }) => name).join(',')

/** A table of what the workers offer, or nothing if none has resources, a zone or connections. */
export function offerLines(workers: readonly WorkerView[], io: Io): string[] {
  const hasConnections = workers.some(({ connections }) => connections !== undefined)
  if (!hasConnections && !workers.some(({ offer }) => offer?.capacity ?? offer?.zone)) return []
  const table = renderTable<Offer>(
    [
      { title: 'worker', value: ({ name }) => name, shrinksTo: 12 },
      { title: 'host', value: ({ host, zone }) => (zone === null ? host : `${zone}/${host}`), shrinksTo: 8 },
      { title: 'CPUs free', align: 'right', value: freeOfAll('milli_cpu', 1_000) },
      { title: 'GiB free', align: 'right', value: freeOfAll('memory_mib', 1_024) },
      { title: 'GPUs free', align: 'right', value: freeOfAll('gpu', 1) },
      { title: 'labels', value: labelsOf, shrinksTo: 8 },
      ...(hasConnections ? [{ title: 'connections', value: connectionNames, shrinksTo: 11 }] : []),
    ],
    workers.flatMap(({ name, offer, connections }) =>
      offer === undefined ? [] : [{ name, connections, ...offer }],
    ),
    io,
  )
  return table === '' ? [] : ['', table]
}
