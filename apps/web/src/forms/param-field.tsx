import type { AlgorithmManifest, ParamSpec } from '@celeriac/dag'
import type { DatasetView } from '@celeriac/contracts/http'
import type { JsonValue } from '@celeriac/core'
import { Braces } from 'lucide-react'
import { useContext, useState, type ReactNode } from 'react'
import { useTranslation } from 'react-i18next'
import { IconButton } from '../ui/button.tsx'
import type { ColumnChoice } from './columns-at.ts'
import { ColumnsField } from './columns-field.tsx'
import { ConnectionInput } from './connection-input.tsx'
import { FieldFrame, type ControlNames, type FieldFault } from './field-frame.tsx'
import styles from './forms.module.css'
import { ListInput } from './list-input.tsx'
import {
  choicesOf,
  isReference,
  isRequired,
  itemTypesOf,
  kindOf,
  readScalar,
  sameValue,
  showValue,
  typesOf,
  type ParamKind,
} from './param-kind.ts'
import { ReferenceChoicesContext } from './reference-choices.ts'
import { TypedInput } from './typed-input.tsx'

export interface ParamFieldProps {
  readonly manifest: AlgorithmManifest
  readonly name: string
  readonly spec: ParamSpec
  readonly value: JsonValue | undefined
  readonly columns: readonly ColumnChoice[] | null
  readonly datasets: readonly DatasetView[]
  readonly faults?: readonly FieldFault[] | undefined
  /** Replaces the control that the schema would get. */
  readonly control?: ((names: ControlNames) => ReactNode) | undefined
  /** Undefined takes it out of the document. */
  readonly onChange: (value: JsonValue | undefined) => void
}

/** A reference cannot be typed into these controls, so they can be switched to a text field. */
const closedKinds: readonly ParamKind[] = ['switch', 'choice', 'choices', 'columns', 'texts', 'arguments']

/** One parameter. What equals its default and was not written before is not written. */
export function ParamField(props: ParamFieldProps) {
  const { manifest, name, spec, value, faults, control, onChange } = props
  const { t, i18n } = useTranslation('editor')
  const title = i18n.language === 'zh' ? showValue(spec['x-cn-title'] ?? spec.title) : spec.title
  const change = (next: JsonValue | undefined): void => {
    if (value === undefined && sameValue(next, spec['default'])) return
    if (!sameValue(next, value)) onChange(next)
  }
  const isClosed = control === undefined && closedKinds.includes(kindOf(spec))
  const takesReferences = useContext(ReferenceChoicesContext) !== null
  const [wantsText, setWantsText] = useState(false)
  const isText = isClosed && (wantsText || isReference(value))
  const toggleText = (): void => {
    setWantsText(!isText)
    if (isText && isReference(value)) onChange(undefined)
  }
  // Deleting the braces must not take the field away from the person who is typing in it.
  const changeText = (next: JsonValue | undefined): void => {
    setWantsText(true)
    change(next)
  }
  return (
    <FieldFrame
      label={title}
      description={spec.description === '' ? name : `${name}: ${spec.description}`}
      isRequired={isRequired(manifest, name)}
      onReset={value === undefined ? undefined : () => onChange(undefined)}
      actions={
        isClosed &&
        takesReferences && (
          <IconButton icon={Braces} label={t('form.reference')} isOn={isText} onPress={toggleText} />
        )
      }
      faults={faults}
    >
      {(names) =>
        control?.(names) ?? (
          <Control {...props} {...{ title, names, t, isText }} change={isText ? changeText : change} />
        )
      }
    </FieldFrame>
  )
}

interface ControlProps extends ParamFieldProps {
  readonly title: string
  readonly names: ControlNames
  readonly isText: boolean
  readonly t: ReturnType<typeof useTranslation<'editor'>>['t']
  readonly change: (value: JsonValue | undefined) => void
}

function Control(props: ControlProps) {
  const { manifest, name, spec, value, columns, datasets, title, names, t, isText, change } = props
  const kind = kindOf(spec)
  const standard = spec['default']
  const types = typesOf(spec)
  const isNeeded = isRequired(manifest, name)
  const placeholder =
    standard === undefined
      ? ''
      : standard === null
        ? t(isNeeded ? 'form.choose' : 'form.automatic')
        : showValue(standard)
  const isDefault = value === undefined || undefined
  const text = {
    ...names,
    placeholder,
    fault: t('form.notANumber'),
    value,
    onChange: change,
    show: (given: JsonValue) => (given === null ? (standard === null ? '' : 'null') : showValue(given)),
  }
  if (spec['x-connection'] === true) return <ConnectionInput {...text} />
  if (isText)
    return (
      <TypedInput<JsonValue>
        {...text}
        placeholder="${{ … }}"
        fault={t('form.notAReference')}
        read={(given) => (given === '' ? undefined : isReference(given) ? given : null)}
      />
    )
  const emptyMeans = (given: string): boolean => given.trim() === ''
  switch (kind) {
    case 'switch':
      return (
        <label className={styles['switch']} data-default={isDefault}>
          <input
            {...names}
            type="checkbox"
            checked={(value ?? standard) === true}
            onChange={({ target }) => change(target.checked)}
          />
          {(value ?? standard) === true ? t('form.yes') : t('form.no')}
        </label>
      )
    case 'choice':
    case 'dataset': {
      const choices =
        kind === 'choice'
          ? choicesOf(spec).map((choice) => ({
              value: choice,
              label: choice === null ? t('form.automatic') : showValue(choice),
            }))
          : datasets.map((dataset) => ({
              value: dataset.id as JsonValue,
              label: `${dataset.name ?? dataset.id} (${dataset.id})`,
            }))
      const current = value === undefined ? standard : value
      const isListed = choices.some((choice) => sameValue(choice.value, current))
      return (
        <select
          {...names}
          className={styles['input']}
          data-default={isDefault}
          value={JSON.stringify(current ?? null)}
          onChange={({ target }) => change(JSON.parse(target.value) as JsonValue)}
        >
          {!isListed && (
            <option value={JSON.stringify(current ?? null)}>
              {current === undefined || current === null ? t('form.choose') : showValue(current)}
            </option>
          )}
          {choices.map((choice) => (
            <option key={JSON.stringify(choice.value)} value={JSON.stringify(choice.value)}>
              {choice.label}
            </option>
          ))}
        </select>
      )
    }
    case 'columns':
      return (
        <ColumnsField
          label={title}
          names={names}
          value={Array.isArray(value) ? value.map(String) : null}
          known={columns}
          placeholder={standard === null ? t('form.automaticColumns') : t('columns.choose')}
          onChange={(chosen) => change(chosen.length === 0 && standard === null ? undefined : chosen)}
        />
      )
    case 'choices': {
      const chosen = Array.isArray(value ?? standard) ? ((value ?? standard) as readonly JsonValue[]) : []
      return (
        <div className={styles['bar']} role="group" aria-labelledby={names['aria-labelledby']}>
          {choicesOf(spec).map((choice) => (
            <label key={showValue(choice)} className={styles['switch']} data-default={isDefault}>
              <input
                type="checkbox"
                checked={chosen.some((other) => sameValue(other, choice))}
                onChange={({ target }) =>
                  change(
                    choicesOf(spec).filter((other) =>
                      sameValue(other, choice)
                        ? target.checked
                        : chosen.some((each) => sameValue(each, other)),
                    ),
                  )
                }
              />
              {showValue(choice)}
            </label>
          ))}
        </div>
      )
    }
    case 'arguments':
      return <ListInput {...{ title, names, value }} addLabel={t('form.addArgument')} onChange={change} />
    case 'number':
      return (
        <TypedInput<JsonValue>
          {...text}
          inputMode="decimal"
          read={(given) => {
            if (emptyMeans(given)) return undefined
            if (isReference(given)) return given
            const number = Number(given)
            return Number.isFinite(number) ? number : null
          }}
        />
      )
    case 'column':
    case 'text':
      return (
        <TypedInput<JsonValue>
          {...text}
          {...(kind === 'column' && columns !== null
            ? { suggestions: columns.map((column) => column.name) }
            : {})}
          read={(given) => (given === '' ? undefined : given)}
        />
      )
    case 'code':
      return (
        <textarea
          {...names}
          className={styles['input']}
          rows={10}
          wrap="off"
          spellCheck={false}
          placeholder={placeholder}
          value={showValue(value ?? undefined)}
          onChange={({ target }) => change(target.value === '' ? undefined : target.value)}
        />
      )
    case 'scalar':
      return (
        <TypedInput<JsonValue>
          {...text}
          {...(spec['x-columns'] === true && columns !== null
            ? { suggestions: columns.map((column) => column.name) }
            : {})}
          // `null` is a value here: the text `null` would be one too.
          show={showValue}
          read={(given) => (given === '' ? undefined : readScalar(given, types))}
        />
      )
    case 'texts':
      return (
        <TypedInput<JsonValue>
          {...text}
          placeholder={Array.isArray(standard) ? standard.map(showValue).join(', ') : placeholder}
          show={(given) => (Array.isArray(given) ? given.map(showValue).join(', ') : showValue(given))}
          read={(given) =>
            emptyMeans(given)
              ? undefined
              : given.split(',').map((item) => readScalar(item.trim(), itemTypesOf(spec)))
          }
        />
      )
    case 'data':
      return (
        <TypedInput<JsonValue>
          {...text}
          fault={t('form.notData')}
          placeholder={placeholder === '' ? '{"…": …}' : placeholder}
          read={(given) => {
            if (emptyMeans(given)) return undefined
            try {
              return JSON.parse(given) as JsonValue
            } catch {
              return (types.includes('string') || isReference(given)) && !/^[[{"]/.test(given.trim())
                ? given
                : null
            }
          }}
        />
      )
  }
}
