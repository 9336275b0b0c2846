import type { DatasetView } from '@celeriac/contracts/http'
import type { JsonObject, JsonValue } from '@celeriac/core'
import type { AlgorithmManifest } from '@celeriac/dag'
import { useMemo, useState } from 'react'
import { useTranslation } from 'react-i18next'
import { useOnce } from '../app/use-once.ts'
import { textIn } from '../document/json.ts'
import { withHints } from './builtin-hints.ts'
import styles from './forms.module.css'
import { ParamField } from './param-field.tsx'
import { groupParams, isRequired } from './param-kind.ts'
import { canPair, KeyPairs } from './rows/key-pairs.tsx'
import type { FaultsByField } from './use-faults.ts'

export interface ParamFormProps {
  readonly manifest: AlgorithmManifest
  readonly params: JsonObject
  readonly datasets: readonly DatasetView[]
  readonly faults: FaultsByField
  /** Changes that name the same `field` are undone together. Default: the parameter's own name. */
  readonly onChange: (name: string, value: JsonValue | undefined, field?: string) => void
}

/**
 * All parameters of an algorithm, made from its manifest. Give it the operator's id as key: fields keep their places while
 * one operator is edited, and are sorted anew for the next.
 */
export function ParamForm({ manifest: given, params, datasets, faults, onChange }: ParamFormProps) {
  const { t } = useTranslation('editor')
  const manifest = useMemo(() => withHints(given), [given])
  const [all] = useState(() => groupParams(manifest, params))
  const specs = manifest.params.properties
  const hasDataset = (params['dataset'] ?? params['data_id']) != null
  const applies = (name: string): boolean =>
    !hasDataset || specs[name]?.['x-for-path'] !== true || name in params
  const groups = { first: all.first.filter(applies), rest: all.rest.filter(applies) }
  // The two key lists of a join share one field, unless one of them is no plain list.
  const partners = new Map(
    Object.entries(specs).flatMap(([name, spec]) => {
      const other = textIn(spec['x-paired-with'])
      return other !== null && other in specs && canPair(params[name], params[other])
        ? [[name, other] as const]
        : []
    }),
  )
  const field = (name: string) => {
    const spec = specs[name]
    if (spec === undefined || [...partners.values()].includes(name)) return null
    const shared = { name, datasets, isRequired: isRequired(manifest, name), value: params[name] }
    const other = partners.get(name)
    if (other === undefined)
      return (
        <ParamField
          key={name}
          {...shared}
          spec={spec}
          faults={faults.get(name)}
          onChange={(value) => onChange(name, value)}
          onChangeOther={onChange}
        />
      )
    const changeBoth = (left: JsonValue | undefined, right?: JsonValue): void => {
      onChange(name, left)
      onChange(other, right, name)
    }
    return (
      <ParamField
        key={name}
        {...shared}
        spec={{ ...spec, 'x-columns': false, 'x-rows': true }}
        faults={[...(faults.get(name) ?? []), ...(faults.get(other) ?? [])]}
        control={(input) => (
          <KeyPairs {...input} left={params[name]} right={params[other]} onChange={changeBoth} />
        )}
        onChange={(value) => changeBoth(value, value === undefined ? undefined : params[other])}
      />
    )
  }
  // The fold must not close over a field as soon as its fault is fixed.
  const wasFaulty = useOnce(groups.rest.some((name) => faults.has(name)))
  return (
    <div className={styles['form']}>
      {groups.first.length === 0 && <p className={styles['note']}>{t('form.noParams')}</p>}
      {groups.first.map(field)}
      {groups.rest.length > 0 && (
        <details className={styles['fold']} open={wasFaulty || undefined}>
          <summary>{t('form.more', { count: groups.rest.length })}</summary>
          <div className={styles['form']}>{groups.rest.map(field)}</div>
        </details>
      )}
    </div>
  )
}
