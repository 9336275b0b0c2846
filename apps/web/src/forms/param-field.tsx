import type { DatasetView } from '@celeriac/contracts/http'
import type { JsonValue } from '@celeriac/core'
import type { ParamSpec } from '@celeriac/dag'
import { Braces } from 'lucide-react'
import { useContext, type ReactNode } from 'react'
import { useTranslation } from 'react-i18next'
import { isEqual, isList, objectIn, printJson } from '../document/json.ts'
import { IconButton } from '../ui/button.tsx'
import { ChoiceSelect } from './choice-inputs.tsx'
import { ColumnsField } from './columns-field.tsx'
import { ConnectionInput } from './connection-input.tsx'
import { useDraft } from './drafts.tsx'
import { faultsOutsideRows, FieldFrame, type FieldFault } from './field-frame.tsx'
import { FormScopeContext } from './form-scope.ts'
import { ModelSelect } from './model-select.tsx'
import { kindOf, showValue, type ParamKind } from './param-kind.ts'
import { anyTypes, isReference, readTyped, showTyped } from './read-typed.ts'
import { ReferenceChoicesContext } from './reference-choices.ts'
import { TrainerParams, TrainerSelect, TrainerToggles } from './trainer-fields.tsx'
import { TypedInput } from './typed-input.tsx'
import { ValueInput } from './value-input.tsx'
import type { ValueInputProps } from './value-props.ts'
import { canShow, classifyDefault, titleIn } from './value-shape.ts'
import { labelDataset, pickDataset } from '../datasets/pick-dataset.ts'

export interface ParamFieldProps {
  readonly name: string
  readonly spec: ParamSpec
  readonly isRequired?: boolean
  readonly value: JsonValue | undefined
  readonly datasets?: readonly DatasetView[]
  readonly faults?: readonly FieldFault[] | undefined
  /** Replaces the control that the schema would get. */
  readonly control?: ((props: ValueInputProps) => ReactNode) | undefined
  /** Undefined takes it out of the document. */
  readonly onChange: (value: JsonValue | undefined) => void
  /** Sets another parameter of the same operator. */
  readonly onChangeOther?: (name: string, value: JsonValue) => void
}

/** These controls take any text already, so they need no switch to a text field. */
const openKinds: readonly ParamKind[] = ['scalar', 'code', 'any', 'dataset']
const rowKinds: readonly ParamKind[] = ['list', 'map', 'record', 'either', 'trainerParams']

/** One parameter. A value that its control cannot show, such as a reference, is edited as text. */
export function ParamField(props: ParamFieldProps) {
  const { name, spec, isRequired = false, value, faults, control, onChange } = props
  const { t, i18n } = useTranslation(['editor', 'forms'])
  const label = titleIn(spec, i18n.language) ?? name
  const kind = kindOf(spec)
  const hasRows = rowKinds.includes(kind)
  const takesReferences = useContext(ReferenceChoicesContext) !== null
  const [wantsText, setWantsText] = useDraft<boolean>(`${name} as text`)
  const canSwitch = !openKinds.includes(kind) && (hasRows || (takesReferences && control === undefined))
  const isUnfit = (canSwitch && isReference(value)) || (control === undefined && !canShow(spec, value))
  const isText = kind === 'any' || wantsText === true || isUnfit
  const rowSchema = kind === 'list' ? { ...spec, 'x-rows': true } : spec
  const toggleText = (): void => {
    setWantsText(!isText)
    if (isText && isReference(value)) onChange(undefined)
  }
  const change = (next: JsonValue | undefined): void => {
    // Choosing the default again writes nothing. Typed text is always written, since `1` may be the start of `1.5`.
    const isChosen = kind === 'choice' || kind === 'switch'
    if (!isEqual(next, value ?? (isChosen && value === undefined ? spec['default'] : value))) onChange(next)
  }
  return (
    <FieldFrame
      {...{ name, label }}
      description={spec.description === '' ? name : `${name}: ${spec.description}`}
      isRequired={isRequired}
      onReset={value === undefined ? undefined : () => onChange(undefined)}
      actions={
        (canSwitch || wantsText === true) && (
          <IconButton
            icon={Braces}
            label={t(hasRows ? 'forms:rows.asText' : 'form.reference')}
            isOn={isText}
            whyNot={isUnfit && !isReference(value) ? t('forms:rows.unfit') : null}
            onPress={toggleText}
          />
        )
      }
      faults={isText ? faults : faultsOutsideRows(faults, rowSchema, value)}
    >
      {(names) => {
        const input = {
          schema: { ...spec, 'x-name': name, 'x-required': isRequired },
          label,
          names,
          value,
          faults,
          onChange: change,
        }
        if (!isText) return control?.(input) ?? <Control {...props} input={input} />
        const isMultiline = (kind === 'any' || hasRows) && !isReference(value)
        return (
          <TypedInput<JsonValue>
            {...names}
            // The element must stay the same while a text turns into a reference or back.
            isMultiline={hasRows || kind === 'any'}
            placeholder={isMultiline ? t('forms:rows.jsonOrReference') : '${{ … }}'}
            value={value}
            show={(given) =>
              typeof given === 'object' && isMultiline ? printJson(given) : showTyped(given, anyTypes)
            }
            read={(text) => (text.trim() === '' ? undefined : readTyped(text, anyTypes))}
            onChange={(next) => {
              // Deleting the braces must not take the field away from the person who is typing in it.
              if (kind !== 'any') setWantsText(true)
              onChange(next)
            }}
          />
        )
      }}
    </FieldFrame>
  )
}

function Control({
  spec,
  isRequired,
  datasets = [],
  onChangeOther,
  input,
}: ParamFieldProps & { input: ValueInputProps }) {
  const { t } = useTranslation(['editor', 'forms'])
  const { columns } = useContext(FormScopeContext)
  const { label, names, value, onChange } = input
  const isAutomatic = spec['default'] === null && isRequired !== true
  if (spec['x-connection'] === true)
    return <ConnectionInput {...names} value={value ?? undefined} show={showValue} onChange={onChange} />
  const kind = kindOf(spec)
  if (kind === 'model') return <ModelSelect {...input} />
  if (spec['x-trainers'] === true) return <TrainerToggles {...input} />
  if (kind === 'trainer') return <TrainerSelect {...input} />
  if (kind === 'trainerParams') return <TrainerParams {...input} onChangeOther={onChangeOther} />
  if (kind === 'dataset') {
    const chosen = pickDataset(datasets, value)
    const choices = datasets.map((each) => ({
      value: each === chosen ? (value ?? each.id) : each.id,
      label: labelDataset(datasets, each),
    }))
    return <ChoiceSelect {...{ names, value, choices, onChange }} standard={spec['default']} />
  }
  const empty = classifyDefault(spec)
  if (kind === 'columns')
    return (
      <ColumnsField
        {...{ label, names }}
        value={isList(value) ? value.map(showValue) : null}
        known={columns}
        placeholder={isAutomatic && empty !== 'unset' ? t(`forms:empty.${empty}`) : t('columns.choose')}
        onChange={(chosen) => onChange(chosen.length === 0 && spec['default'] === null ? undefined : chosen)}
      />
    )
  // A program gets every argument as text, so `1.50` must stay as it is typed.
  const items = { ...objectIn(spec['items']), type: 'string' }
  const hints = {
    ...(spec['x-arguments'] === true && { items, 'x-rows': true, 'x-add': t('form.addArgument') }),
    ...(spec['default'] === null && !isAutomatic && { 'x-placeholder': t('form.choose') }),
  }
  return <ValueInput {...input} schema={{ ...input.schema, ...hints }} />
}
