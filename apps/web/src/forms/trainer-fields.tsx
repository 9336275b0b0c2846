import type { JsonValue } from '@celeriac/core'
import { canBeCompared, createAlgorithmCatalog } from '@celeriac/dag'
import { useContext, useMemo } from 'react'
import { useTranslation } from 'react-i18next'
import { plainName } from '../api/algorithm-names.ts'
import { useAlgorithmName } from '../api/algorithms.ts'
import { isList, isObject, listIn, objectIn, textIn } from '../document/json.ts'
import { ChoiceSelect } from './choice-inputs.tsx'
import type { FieldFault } from './field-frame.tsx'
import { FormScopeContext } from './form-scope.ts'
import styles from './forms.module.css'
import { showValue } from './param-kind.ts'
import { MapRows } from './rows/map-rows.tsx'
import {
  countCombinations,
  isOutOfBounds,
  isTrainer,
  searchedSchema,
  showBounds,
  trainerParam,
  tunableParams,
} from './trainer-schemas.ts'
import { renderValue } from './value-input.tsx'
import type { ValueInputProps } from './value-props.ts'
import { titleIn } from './value-shape.ts'

/** The local trainers of this installation, custom ones included. */
export function TrainerSelect({ names, value, onChange }: ValueInputProps) {
  const { algorithms } = useContext(FormScopeContext)
  const nameOf = useAlgorithmName()
  const catalog = useMemo(() => createAlgorithmCatalog([...algorithms.values()]), [algorithms])
  const chosen = catalog.get(textIn(value) ?? '')
  const choices = catalog
    .all()
    .filter(
      (manifest) =>
        manifest === chosen || (isTrainer(manifest) && !manifest.hidden && !manifest.palette?.hidden),
    )
    .map((manifest) => ({
      value: manifest === chosen ? showValue(value) : catalog.plainName(manifest.algo_name),
      label: nameOf(manifest),
    }))
    .toSorted((a, b) => a.label.localeCompare(b.label))
  return <ChoiceSelect {...{ names, value, choices, onChange }} />
}

/** The trainers that a comparison ranks. */
export function TrainerToggles({ label, value, onChange }: ValueInputProps) {
  const { t } = useTranslation('forms')
  const { algorithms } = useContext(FormScopeContext)
  const nameOf = useAlgorithmName()
  const chosen = listIn(value)
  return (
    <div className={styles['toggles']} role="group" aria-label={label}>
      {[...algorithms.values()].filter(canBeCompared).map((trainer) => {
        const others = chosen.filter(
          (name) => algorithms.get(showValue(name))?.algo_name !== trainer.algo_name,
        )
        const isOn = others.length < chosen.length
        const next = isOn ? others : [...chosen, plainName(trainer)]
        if (!isOn && (trainer.hidden || trainer.palette?.hidden)) return null
        return (
          <label key={trainer.algo_name}>
            <input
              type="checkbox"
              checked={isOn}
              onChange={() => onChange(next.length === 0 ? undefined : next)}
            />
            {nameOf(trainer)}
          </label>
        )
      })}
      {chosen.length === 0 && <p className={styles['note']}>{t('search.usualTrainers')}</p>}
    </div>
  )
}

interface TrainerParamsProps extends ValueInputProps {
  /** Sets another parameter of the operator. */
  readonly onChangeOther?: ((name: string, value: JsonValue) => void) | undefined
}

/** Rows of a trainer's parameters: with one value each, or for a search with the values to try. */
export function TrainerParams({ onChangeOther, ...props }: TrainerParamsProps) {
  const { schema, value } = props
  const { t, i18n } = useTranslation('forms')
  const { algorithms, params } = useContext(FormScopeContext)
  const trainer = algorithms.get(textIn(params[showValue(schema['x-params-of'])]) ?? '')
  const isSearch = objectIn(schema['additionalProperties'])['anyOf'] !== undefined
  const titles = { values: t('search.values'), range: t('search.range') }
  const space = objectIn(value)
  const isGrid = isSearch && (params['method'] ?? 'grid') === 'grid' && Object.keys(space).length > 0
  const schemaFor = (key: string) => {
    const spec = trainerParam(trainer, key) ?? {}
    return isSearch ? searchedSchema(spec, titles, space[key]) : spec
  }
  const noteFor = (key: string) => {
    const spec = trainerParam(trainer, key)
    if (spec === undefined) return null
    const standard = spec['default'] == null ? '' : t('search.default', { value: showValue(spec['default']) })
    return (
      <p className={`${styles['note']} ellipsis`} title={spec.description}>
        {[showBounds(spec), standard, spec.description].filter(Boolean).join(' · ')}
      </p>
    )
  }
  const ownFaults = Object.entries(space).flatMap(([key, given]): FieldFault[] => {
    const fix = { label: t('search.useRandom'), act: () => onChangeOther?.('method', 'random') }
    if (isGrid && isObject(given)) return [{ below: [key], message: t('search.needsRandom'), fix }]
    const spec = trainerParam(trainer, key) ?? {}
    const values = isList(given) ? given : isObject(given) ? [given['min'], given['max']] : [given]
    const outside = values.find((each) => isOutOfBounds(spec, each))
    const message = t('search.outside', { value: showValue(outside), bounds: showBounds(spec) })
    return outside === undefined ? [] : [{ below: [key], message }]
  })
  // The server finds the same faults later, so a row shows only one of the two.
  const others = (props.faults ?? []).filter(
    ({ below }) => !ownFaults.some((own) => own.below?.[0] === below?.[0]),
  )
  const keys =
    trainer &&
    tunableParams(trainer, isSearch).map(([name, spec]) => ({
      value: name,
      label: `${titleIn(spec, i18n.language)} (${name})`,
    }))
  const count = countCombinations(space)
  return (
    <>
      {trainer === undefined && <p className={styles['note']}>{t('search.noTrainer')}</p>}
      <MapRows
        {...props}
        {...{ keys, schemaFor, noteFor, renderValue }}
        faults={[...ownFaults, ...others]}
        schema={{ 'x-key': 'parameter', 'x-value': isSearch ? 'values' : 'value' }}
      />
      {isGrid && count !== null && (
        <p className={styles['note']} role="status">
          {t('search.combinations', { number: count })}
        </p>
      )}
    </>
  )
}
