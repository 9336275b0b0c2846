import type { JsonValue } from '@celeriac/core'
import { Plus, X } from 'lucide-react'
import { useId } from 'react'
import { useTranslation } from 'react-i18next'
import { requests } from '../api/client.ts'
import { useRead } from '../api/queries.ts'
import { labelDataset } from '../datasets/pick-dataset.ts'
import { isList, isObject, objectIn } from '../document/json.ts'
import { Button, IconButton } from '../ui/button.tsx'
import { FieldFrame } from './field-frame.tsx'
import styles from './forms.module.css'
import { readScalar, showValue } from './param-kind.ts'
import { TypedInput } from './typed-input.tsx'

export interface AfterFieldProps {
  /** The document's whole `schedule`. */
  readonly schedule: JsonValue | undefined
  readonly onChange: (after: JsonValue | undefined) => void
}

const sourceKinds = ['dag', 'dataset', 'drift'] as const

/** `schedule.after`: a timed schedule can wait for its previous run or for other DAGs, and any other starts on events. */
export function AfterField({ schedule, onChange }: AfterFieldProps) {
  const { t } = useTranslation('editor')
  const { after, cron, every, solar } = objectIn(schedule)
  const isTimed = typeof schedule === 'string' || (cron ?? every ?? solar) !== undefined
  const sources = isList(after) ? after : isObject(after) ? [after] : []
  return (
    <>
      {(isTimed || after === 'previous') && sources.length === 0 && (
        <FieldFrame label={t('dag.previous')} description={t('dag.previousMore')}>
          {(names) => (
            <label className={styles['switch']}>
              <input
                {...names}
                type="checkbox"
                checked={after === 'previous'}
                onChange={({ target }) => onChange(target.checked ? 'previous' : undefined)}
              />
              {t(after === 'previous' ? 'form.yes' : 'form.no')}
            </label>
          )}
        </FieldFrame>
      )}
      {(!isTimed || after !== 'previous') && (
        <FieldFrame
          label={t(isTimed ? 'dag.covered' : 'dag.after')}
          description={t(isTimed ? 'dag.coveredMore' : 'dag.afterMore')}
        >
          {() => (
            <SourceList
              isTimed={isTimed}
              sources={sources}
              onChange={(next) => onChange(next.length === 0 ? undefined : next)}
            />
          )}
        </FieldFrame>
      )}
    </>
  )
}

interface SourceListProps {
  /** A schedule with times can wait only for DAGs. */
  readonly isTimed?: boolean
  readonly sources: readonly JsonValue[]
  readonly onChange: (sources: readonly JsonValue[]) => void
}

export function SourceList({ isTimed = false, sources, onChange }: SourceListProps) {
  const { t } = useTranslation('editor')
  return (
    <div className={styles['rows']}>
      {sources.map((source, at) => (
        <Source
          key={at}
          isTimed={isTimed}
          number={at + 1}
          source={source}
          onChange={(next) => onChange(sources.with(at, next))}
          onRemove={() => onChange(sources.toSpliced(at, 1))}
        />
      ))}
      <Button icon={Plus} look="quiet" onPress={() => onChange([...sources, { dag: '' }])}>
        {t(isTimed ? 'dag.addCovering' : 'dag.addSource')}
      </Button>
    </div>
  )
}

interface SourceProps {
  readonly isTimed: boolean
  readonly number: number
  readonly source: JsonValue
  readonly onChange: (source: JsonValue) => void
  readonly onRemove: () => void
}

function Source({ isTimed, number, source, onChange, onRemove }: SourceProps) {
  const { t } = useTranslation('editor')
  const id = useId()
  const fields = objectIn(source)
  const kind = sourceKinds.find((each) => each in fields) ?? 'dag'
  const dags = useRead(requests.listDags({ limit: 200 }), { isOff: kind !== 'dag' }).data?.items
  const datasets =
    useRead(requests.listDatasets({ limit: 200 }), { isOff: kind !== 'dataset' }).data?.items ?? []
  const models = useRead(requests.listModels({ limit: 200 }), { isOff: kind !== 'drift' }).data?.items
  const label = t('dag.source', { number })
  const chosen = showValue(fields[kind])
  return (
    <div className={styles['row']}>
      <select
        className={styles['input']}
        aria-label={t('dag.sourceKind', { number })}
        value={kind}
        disabled={isTimed && kind === 'dag'}
        onChange={({ target }) => onChange({ [target.value]: '' })}
      >
        {sourceKinds.map((each) => (
          <option key={each} value={each}>
            {t(`dag.sources.${each}`)}
          </option>
        ))}
      </select>
      {kind === 'dataset' ? (
        <select
          className={styles['input']}
          aria-label={label}
          value={chosen}
          onChange={({ target }) => onChange({ ...fields, dataset: readScalar(target.value, ['integer']) })}
        >
          {!datasets.some((dataset) => String(dataset.id) === chosen) && (
            <option value={chosen}>{chosen || t('form.choose')}</option>
          )}
          {datasets.map((dataset) => (
            <option key={dataset.id} value={dataset.id}>
              {labelDataset(datasets, dataset)}
            </option>
          ))}
        </select>
      ) : (
        <TypedInput<JsonValue>
          id={id}
          aria-label={label}
          value={fields[kind]}
          suggestions={(kind === 'dag' ? dags : models)?.map(({ name }) => name) ?? []}
          show={showValue}
          fault=""
          read={(text) => text}
          onChange={(name) => onChange({ ...fields, [kind]: name ?? '' })}
        />
      )}
      <IconButton icon={X} label={t('form.remove', { name: label })} onPress={onRemove} />
    </div>
  )
}
