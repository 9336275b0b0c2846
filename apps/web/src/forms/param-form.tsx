import type { AlgorithmManifest } from '@celeriac/dag'
import type { DatasetView } from '@celeriac/contracts/http'
import type { JsonObject, JsonValue } from '@celeriac/core'
import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import type { ColumnChoice } from './columns-at.ts'
import type { FieldFault } from './field-frame.tsx'
import styles from './forms.module.css'
import { ParamField } from './param-field.tsx'
import { groupParams } from './param-kind.ts'

export interface ParamFormProps {
  readonly manifest: AlgorithmManifest
  readonly params: JsonObject
  /** Those that arrive at the first input; null: not known. */
  readonly columns: readonly ColumnChoice[] | null
  readonly datasets: readonly DatasetView[]
  readonly faults: ReadonlyMap<string, readonly FieldFault[]>
  readonly onChange: (name: string, value: JsonValue | undefined) => void
}

/**
 * All parameters of an algorithm, made from its manifest. Give it the operator's id as key: fields keep their places while
 * one operator is edited, and are sorted anew for the next.
 */
export function ParamForm({ manifest, params, columns, datasets, faults, onChange }: ParamFormProps) {
  const { t } = useTranslation('editor')
  const [groups] = useState(() => groupParams(manifest, params))
  const field = (name: string) => {
    const spec = manifest.params.properties[name]
    if (spec === undefined) return null
    return (
      <ParamField
        key={name}
        manifest={manifest}
        name={name}
        spec={spec}
        value={params[name]}
        columns={columns}
        datasets={datasets}
        faults={faults.get(name)}
        onChange={(value) => onChange(name, value)}
      />
    )
  }
  const isFaulty = groups.rest.some((name) => faults.has(name))
  return (
    <div className={styles['form']}>
      {groups.first.length === 0 && <p className={styles['note']}>{t('form.noParams')}</p>}
      {groups.first.map(field)}
      {groups.rest.length > 0 && (
        <details className={styles['fold']} open={isFaulty || undefined}>
          <summary>{t('form.more', { count: groups.rest.length })}</summary>
          <div className={styles['form']}>{groups.rest.map(field)}</div>
        </details>
      )}
    </div>
  )
}
