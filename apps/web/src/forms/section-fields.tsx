/** The forms of a DAG's `notify` and of an operator's `resources` and `conf`. */
import type { JsonObject, JsonValue } from '@celeriac/core'
import { useState, type ReactNode } from 'react'
import { useTranslation } from 'react-i18next'
import { requests } from '../api/client.ts'
import { useRead } from '../api/queries.ts'
import { isList, isObject, objectIn, textIn, withKey } from '../document/json.ts'
import { FaultLines, faultsBelow, FieldFrame, type FieldFault } from './field-frame.tsx'
import styles from './forms.module.css'
import { showValue } from './param-kind.ts'
import { renderValue, ValueInput } from './value-input.tsx'
import type { ValueInputProps } from './value-props.ts'

export interface DagFieldProps {
  readonly value: JsonValue | undefined
  readonly faults: readonly FieldFault[] | undefined
  readonly onChange: (value: JsonValue | undefined) => void
}

/** A list of notification targets. Any name can be typed, since an administrator may set it up later. */
export function TargetsInput({ value, ...props }: Omit<ValueInputProps, 'schema'>) {
  const { t } = useTranslation('editor')
  const targets = useRead(requests.listNotificationTargets()).data?.items ?? []
  const items = { type: 'string', examples: targets.map(({ name }) => name) }
  const schema = { type: 'array', items, 'x-rows': true, 'x-unordered': true, 'x-add': t('form.addTarget') }
  return <ValueInput {...props} schema={schema} value={textIn(value) === null ? value : [showValue(value)]} />
}

interface SectionProps extends DagFieldProps {
  readonly section: 'notify' | 'resources' | 'jobSize'
  readonly fields: readonly SectionField[]
}

interface SectionField {
  readonly key: string
  readonly label: string
  readonly description?: string
  /** Null: a list of notification targets. */
  readonly schema: JsonObject | null
}

/** A mapping with a field for each known key. It is folded while it is empty. */
function Section({ section, fields, value, faults = [], onChange }: SectionProps) {
  const { t } = useTranslation('forms')
  const title = t(`${section}.title`)
  const given = objectIn(value)
  const isMapping = value == null || isObject(value)
  const change = (key: string, next: JsonValue | undefined): void => {
    const changed = withKey(given, key, next)
    onChange(Object.keys(changed).length === 0 ? undefined : changed)
  }
  const others = faults.filter(({ below = [] }) => !fields.some(({ key }) => key === below[0]))
  return (
    <Fold title={title} isFilled={value != null}>
      <p className={styles['note']}>{t(`${section}.more`)}</p>
      <FaultLines faults={others} />
      {!isMapping && (
        <FieldFrame name={section} label={title}>
          {(names) => renderValue({ schema: { type: 'object' }, label: title, names, value, onChange })}
        </FieldFrame>
      )}
      {isMapping &&
        fields.map(({ key, label, description, schema }) => (
          <FieldFrame
            key={key}
            name={`${section} ${key}`}
            {...{ label, description }}
            faults={faultsBelow(faults, key)}
          >
            {(names) => {
              const own = {
                label,
                names,
                value: given[key],
                onChange: (next?: JsonValue) => change(key, next),
              }
              return schema === null ? <TargetsInput {...own} /> : <ValueInput {...own} schema={schema} />
            }}
          </FieldFrame>
        ))}
    </Fold>
  )
}

export function Fold({
  title,
  isFilled,
  children,
}: {
  title: string
  isFilled: boolean
  children: ReactNode
}) {
  const [isOpen, setOpen] = useState(isFilled)
  return (
    <details
      className={styles['fold']}
      open={isOpen}
      onToggle={({ currentTarget }) => setOpen(currentTarget.open)}
    >
      <summary>{title}</summary>
      <div className={styles['form']}>{isOpen && children}</div>
    </details>
  )
}

export function NotifyField(props: DagFieldProps) {
  const { t } = useTranslation('forms')
  const deadline = { type: ['number', 'string'], 'x-placeholder': t('notify.noDeadline') }
  const fields = [
    { key: 'on_failure', label: t('notify.on_failure'), schema: null },
    { key: 'on_success', label: t('notify.on_success'), schema: null },
    { key: 'on_doubt', label: t('notify.on_doubt'), schema: null },
    { key: 'deadline', label: t('notify.deadline'), description: t('notify.deadlineMore'), schema: deadline },
    {
      key: 'on_deadline',
      label: t('notify.on_deadline'),
      description: t('notify.on_deadlineMore'),
      schema: null,
    },
  ]
  return <Section {...props} section="notify" fields={fields} />
}

export function ResourcesField({ isJob, ...props }: DagFieldProps & { readonly isJob: boolean }) {
  const { t } = useTranslation('forms')
  const labels: JsonObject = isList(objectIn(props.value)['labels'])
    ? { type: 'array', items: { type: 'string' }, 'x-rows': true, 'x-unordered': true }
    : { type: 'object', additionalProperties: { type: 'string' } }
  const schemas = {
    cpu: { type: ['number', 'string'], examples: [1, 2, 4, '500m'] },
    memory: { type: 'string', examples: ['512MiB', '2GiB', '8GiB'] },
    gpu: { type: 'integer' },
    labels,
  }
  const fields = (['cpu', 'memory', 'gpu', 'labels'] as const).map((key) => ({
    key,
    label: t(`resources.${key}`),
    description: t(`resources.${key}More`),
    schema: schemas[key],
  }))
  if (!isJob) return <Section {...props} section="resources" fields={fields} />
  return <Section {...props} section="jobSize" fields={fields.filter(({ key }) => key !== 'labels')} />
}

export function ConfField({ value, faults, onChange }: DagFieldProps) {
  const { t } = useTranslation('forms')
  const label = t('conf.title')
  const schema = { type: 'object', additionalProperties: { type: ['string', 'number', 'boolean'] } }
  return (
    <FieldFrame name="conf" label={label} description={t('conf.more')} faults={faults}>
      {(names) => <ValueInput {...{ label, names, schema, value, onChange }} />}
    </FieldFrame>
  )
}
