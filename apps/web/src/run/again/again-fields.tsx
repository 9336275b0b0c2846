import type { DagView, RunView } from '@celeriac/contracts/http'
import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { Checkbox, Select } from '../../ui/fields.tsx'
import { Stack } from '../../ui/page.tsx'
import folding from '../run-options.module.css'
import { RunOptionFields } from '../run-options.tsx'
import { spellValues } from '../start/run-values.ts'
import { ValueFields } from '../start/value-fields.tsx'
import styles from './again.module.css'
import type { RunAgain } from './use-run-again.ts'

interface AgainFieldsProps {
  readonly run: RunView
  readonly newer: number | null
  readonly again: RunAgain
}

/** Offers a version or the data only where there is a choice. */
export function AgainFields({ run, newer, again }: AgainFieldsProps) {
  const { t } = useTranslation('runs')
  const { form, dag, planned, isItem } = again
  const inherited = spellValues(planned?.plan.context ?? run.context)
  const isDataForced = !form.wantsCurrentData && planned !== undefined && planned.way !== 'rerun'
  return (
    <Stack>
      <fieldset className={styles['scopes']}>
        <legend>{t('again.what')}</legend>
        {again.scopes.map((scope) => (
          <label key={scope}>
            <input
              type="radio"
              name="scope"
              checked={scope === form.scope}
              onChange={() => again.change({ scope })}
            />
            {t(`again.scope.${scope}`, { operator: form.operators.join(', ') })}
          </label>
        ))}
      </fieldset>
      {/* The values of a child run may be masked, so they cannot be sent again. */}
      {form.scope === 'all' && run.parent === undefined && (
        <Checkbox
          label={t('again.asSeparate')}
          isSelected={form.isSeparate}
          onChange={(isSeparate) => again.change({ isSeparate })}
        />
      )}
      {!isItem && again.canUseCurrentData && run.replaced_datasets !== undefined && (
        <div>
          <Checkbox
            label={t('again.currentData')}
            isSelected={form.wantsCurrentData}
            onChange={(wantsCurrentData) => again.change({ wantsCurrentData })}
          />
          {isDataForced && <p className="hint">{t('again.dataForced')}</p>}
        </div>
      )}
      {!isItem && newer !== null && (
        <Select
          label={t('again.version')}
          value={String(form.version)}
          onChange={(chosen) => again.change({ version: Number(chosen) })}
          choices={[
            { value: String(run.dag_version), label: t('again.same', { version: run.dag_version }) },
            { value: String(newer), label: t('again.newest', { version: newer }) },
          ]}
        />
      )}
      <ValueFields
        declared={isItem ? [] : (dag?.parameters ?? [])}
        values={{ ...inherited, ...form.edits }}
        error={again.error}
        onChange={(values) => {
          const edited = Object.entries(values).filter(
            ([name, value]) => Object.hasOwn(form.edits, name) || value !== inherited[name],
          )
          again.change({ edits: Object.fromEntries(edited) })
        }}
      />
      {!isItem && form.scope !== 'failed' && form.scope !== 'all' && dag !== undefined && (
        <OperatorChoice
          dag={dag}
          chosen={form.operators}
          onChange={(operators) => operators.length > 0 && again.change({ operators })}
        />
      )}
      {!isItem && (
        <RunOptionFields options={form.options} onChange={(options) => again.change({ options })} />
      )}
    </Stack>
  )
}

interface OperatorChoiceProps {
  readonly dag: DagView
  readonly chosen: readonly string[]
  readonly onChange: (chosen: readonly string[]) => void
}

function OperatorChoice({ dag, chosen, onChange }: OperatorChoiceProps) {
  const { t } = useTranslation('runs')
  const [isOpen, setOpen] = useState(false)
  const ids = [...new Set([...dag.operators.map(({ id }) => id), ...chosen])]
  return (
    <details className={folding['folded']} onToggle={({ currentTarget }) => setOpen(currentTarget.open)}>
      <summary>{t('again.operators', { count: chosen.length })}</summary>
      <div className={folding['choices']}>
        {isOpen &&
          ids.map((id) => (
            <Checkbox
              key={id}
              label={id}
              isSelected={chosen.includes(id)}
              onChange={(isChosen) =>
                onChange(isChosen ? [...chosen, id] : chosen.filter((one) => one !== id))
              }
            />
          ))}
      </div>
    </details>
  )
}
