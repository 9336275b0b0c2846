import type { JsonValue } from '@celeriac/core'
import { useContext } from 'react'
import { useTranslation } from 'react-i18next'
import { requests } from '../api/client.ts'
import { useRead } from '../api/queries.ts'
import type { FlowKind } from '../document/flow-operators.ts'
import { textIn } from '../document/json.ts'
import { ConnectionInput } from './connection-input.tsx'
import type { ControlNames } from './field-frame.tsx'
import styles from './forms.module.css'
import { ListInput, MappingInput } from './list-input.tsx'
import { ParamField } from './param-field.tsx'
import type { ParamFormProps } from './param-form.tsx'
import { isReference, showValue } from './param-kind.ts'
import { ReferenceChoicesContext } from './reference-choices.ts'
import { TypedInput } from './typed-input.tsx'

export interface FlowFormProps extends Pick<ParamFormProps, 'manifest' | 'params' | 'faults' | 'onChange'> {
  readonly flow: FlowKind
}

const connectionKinds: Partial<Readonly<Record<FlowKind, readonly string[]>>> = {
  file: ['http'],
  sql: ['postgresql', 'mysql', 'sqlite'],
  command: ['command'],
  http: ['http'],
}

/** These must be known when the document is registered, so they take no references. */
const fixedFields = new Set(['for', 'every', 'timezone', 'role', 'notify', 'dag', 'output'])

/** The form of a wait, a child run, a command or an HTTP call. Any name can be typed, since it may be set up later. */
export function FlowForm({ flow, manifest, params, faults, onChange }: FlowFormProps) {
  const { t, i18n } = useTranslation('editor')
  const references = useContext(ReferenceChoicesContext)
  const targets = useRead(requests.listNotificationTargets(), { isOff: flow !== 'approval' }).data?.items
  const dags = useRead(requests.listDags({ limit: 200 }), { isOff: flow !== 'run' }).data?.items
  const child = useChildDag(flow === 'run' ? textIn(params['dag']) : null)

  const controlOf = (name: string, title: string) => {
    const value = params[name]
    const change = (next: JsonValue | undefined): void => onChange(name, next)
    const text = { value: value ?? undefined, show: showValue, fault: '', onChange: change }
    const rows = { title, value, onChange: change }
    const choose = (suggestions: readonly string[]) => (names: ControlNames) => (
      <TypedInput<JsonValue>
        {...names}
        {...text}
        suggestions={suggestions}
        read={(given) => given || undefined}
      />
    )
    if (name === 'connection')
      return (names: ControlNames) => <ConnectionInput {...names} {...text} kinds={connectionKinds[flow]} />
    if (name === 'timezone') return choose(['UTC', ...Intl.supportedValuesOf('timeZone')])
    if (name === 'dag') return choose(dags?.map((dag) => dag.name) ?? [])
    if (name === 'output') return choose(child?.operators.map(({ id }) => id) ?? [])
    if (name === 'notify')
      return (names: ControlNames) => (
        <ListInput
          {...rows}
          names={names}
          addLabel={t('form.addTarget')}
          suggestions={targets?.map((target) => target.name) ?? []}
        />
      )
    const isMapping = flow === 'run' ? name === 'parameters' : name === 'query' || name === 'headers'
    if (!isMapping || isReference(value)) return undefined
    const known = (child?.parameters ?? []).map((parameter) => ({
      name: parameter.name,
      type: parameter.type,
      placeholder: showValue(parameter.default),
    }))
    return (names: ControlNames) => <MappingInput {...rows} names={names} known={known} />
  }

  return (
    <div className={styles['form']}>
      {Object.entries(manifest.params.properties).map(([name, spec]) => (
        <ReferenceChoicesContext key={name} value={fixedFields.has(name) ? null : references}>
          <ParamField
            {...{ manifest, name, spec }}
            value={params[name]}
            columns={null}
            datasets={[]}
            faults={faults.get(name)}
            control={controlOf(name, i18n.language === 'zh' ? showValue(spec['x-cn-title']) : spec.title)}
            onChange={(value) => onChange(name, value)}
          />
        </ReferenceChoicesContext>
      ))}
    </div>
  )
}

/** Looks the name up in the list first, so that a half-typed name causes no failed request. */
function useChildDag(name: string | null) {
  const listed = useRead(requests.listDags({ limit: 200 }), { isOff: name === null }).data
  const mayExist =
    listed !== undefined && (listed.next_cursor !== null || listed.items.some((dag) => dag.name === name))
  const { data } = useRead(requests.getDag(name || '-'), { isOff: !name || !mayExist })
  return data?.name === name ? data : undefined
}
