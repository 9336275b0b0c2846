import type { DagView } from '@celeriac/contracts/http'
import type { JsonObject } from '@celeriac/core'
import { useContext, type ReactNode } from 'react'
import { requests } from '../api/client.ts'
import { useRead } from '../api/queries.ts'
import type { FlowKind } from '../document/flow-operators.ts'
import { textIn } from '../document/json.ts'
import { ConnectionInput } from './connection-input.tsx'
import styles from './forms.module.css'
import { ParamField } from './param-field.tsx'
import type { ParamFormProps } from './param-form.tsx'
import { isRequired, showValue } from './param-kind.ts'
import { ReferenceChoicesContext } from './reference-choices.ts'
import { TargetsInput } from './section-fields.tsx'
import type { ValueInputProps } from './value-props.ts'

export interface FlowFormProps extends Pick<ParamFormProps, 'manifest' | 'params' | 'faults' | 'onChange'> {
  readonly flow: FlowKind
}

const connectionKinds: Partial<Readonly<Record<FlowKind, readonly string[]>>> = {
  file: ['http'],
  sql: ['postgresql', 'mysql', 'sqlite'],
  answer: ['http'],
  command: ['command'],
  http: ['http'],
}

/** These must be known when the document is registered, so they take no references. */
const fixedFields = new Set([
  'for',
  'every',
  'timezone',
  'role',
  'notify',
  'dag',
  'output',
  'folder',
  'bundle',
])
/** Only the command line and the SDK can pack a folder, so these show only for a command that has one. */
const packedFields = new Set(['folder', 'bundle'])

/** The form of a wait, a child run, a command or an HTTP call. Any name can be typed, since it may be set up later. */
export function FlowForm({ flow, manifest, params, faults, onChange }: FlowFormProps) {
  const references = useContext(ReferenceChoicesContext)
  const dags = useRead(requests.listDags({ limit: 200 }), { isOff: flow !== 'run' }).data?.items
  const child = useChildDag(flow === 'run' ? textIn(params['dag']) : null)

  const hintsFor = (name: string): JsonObject => {
    if (name === 'timezone') return { examples: ['UTC', ...Intl.supportedValuesOf('timeZone')] }
    if (name === 'dag') return { examples: dags?.map((dag) => dag.name) ?? [] }
    if (name === 'output') return { examples: child?.operators.map(({ id }) => id) ?? [] }
    if (flow === 'run' && name === 'parameters') return { properties: describeParameters(child) }
    // These are sent as text, so a header such as `1.50` must stay as it is typed.
    return name === 'query' || name === 'headers' ? { additionalProperties: { type: 'string' } } : {}
  }
  const controls: Readonly<Record<string, (input: ValueInputProps) => ReactNode>> = {
    connection: ({ names, value, onChange: change }) => (
      <ConnectionInput
        {...names}
        value={value ?? undefined}
        show={showValue}
        kinds={connectionKinds[flow]}
        onChange={change}
      />
    ),
    notify: (input) => <TargetsInput {...input} />,
  }

  const isPacked = (params['folder'] ?? params['bundle']) != null
  const fields = Object.entries(manifest.params.properties).filter(
    ([name]) => isPacked || !packedFields.has(name),
  )

  return (
    <div className={styles['form']}>
      {fields.map(([name, spec]) => (
        <ReferenceChoicesContext key={name} value={fixedFields.has(name) ? null : references}>
          <ParamField
            name={name}
            spec={{ ...spec, ...hintsFor(name) }}
            isRequired={isRequired(manifest, name)}
            value={params[name]}
            faults={faults.get(name)}
            control={controls[name]}
            onChange={(value) => onChange(name, value)}
          />
        </ReferenceChoicesContext>
      ))}
    </div>
  )
}

/** A field for each parameter of the child DAG. */
function describeParameters(child: DagView | undefined): JsonObject {
  const fields = (child?.parameters ?? []).map(({ name, type, default: standard }): [string, JsonObject] => {
    const json = type === 'list' ? 'array' : type === 'date' || type === 'datetime' ? 'string' : type
    const items = { type: ['string', 'number', 'boolean'] }
    const shape: JsonObject =
      json === 'boolean' ? { type: ['boolean', 'string'], examples: [true, false] } : { type: json, items }
    return [name, { ...shape, title: name, 'x-long-integers': true, 'x-placeholder': showValue(standard) }]
  })
  return Object.fromEntries(fields)
}

/** Looks the name up in the list first, so that a half-typed name causes no failed request. */
function useChildDag(name: string | null) {
  const listed = useRead(requests.listDags({ limit: 200 }), { isOff: name === null }).data
  const mayExist =
    listed !== undefined && (listed.next_cursor !== null || listed.items.some((dag) => dag.name === name))
  const { data } = useRead(requests.getDag(name || '-'), { isOff: !name || !mayExist })
  return data?.name === name ? data : undefined
}
