import type { DagView } from '@celeriac/contracts/http'
import { at } from '../../api/client.ts'

export type Declaration = NonNullable<DagView['parameters']>[number]

/** Values by name. Those that were typed are texts, which the server reads by the declared type. */
export type RunValues = Readonly<Record<string, unknown>>

/** Where a version of a DAG is read, and without a version the newest. */
export const dagPath = (dag: string, version: number | null): string =>
  version === null ? at`/api/v1/dags/${dag}` : at`/api/v1/dags/${dag}/versions/${version}`

/** An empty field gives no value, unless it held the default of a text: then the empty text is what was meant. */
export const valuesToSend = (declared: readonly Declaration[], values: RunValues): RunValues =>
  Object.fromEntries(
    declared
      .filter(({ name }) => Object.hasOwn(values, name))
      .filter(
        ({ name, type, default: usual }) => values[name] !== '' || (type === 'string' && usual !== undefined),
      )
      .map(({ name }) => [name, values[name]]),
  )
