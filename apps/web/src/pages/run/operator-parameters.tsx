import type { OperatorTaskView, RunView } from '@celeriac/contracts/http'
import { type AlgorithmManifest, spellManifest } from '@celeriac/dag'
import { useTranslation } from 'react-i18next'
import { requests } from '../../api/client.ts'
import type { Operator } from '../../document/document.ts'
import { useRunPart } from '../../run/live-run.ts'
import { parametersOf, valueText, withResolved, type Mapping, type Parameter } from '../../run/parameters.ts'
import { Note } from '../../ui/fault.tsx'
import { Loaded } from '../../ui/loaded.tsx'
import { Table } from '../../ui/table.tsx'
import styles from './run.module.css'

export interface OperatorParametersProps {
  readonly run: RunView
  readonly operator: OperatorTaskView
  readonly document: Operator | undefined
  readonly manifest: AlgorithmManifest | undefined
}

/** Parameters as they ran, and what was made of those that the document has from older libraries. */
export function OperatorParameters({ run, operator, document, manifest }: OperatorParametersProps) {
  const { t } = useTranslation('runs')
  const whole = useRunPart(run, requests.getOperator(run.id, operator.id))
  const { algoName, params = {} } = document ?? {}
  const spelt = manifest && spellManifest(manifest, algoName ?? manifest.algo_name, params)
  const written = parametersOf(params, spelt, operator.compat)
  const mapped = operator.compat.length
  return (
    <div className={styles['section']}>
      {mapped > 0 && <p>{t('parameters.mapped', { count: mapped })}</p>}
      {operator.reuse?.kind === 'taken' && <Note>{t('parameters.taken')}</Note>}
      <Loaded from={whole}>
        {({ resolved }) => (
          <Table<Parameter>
            label={t('panel.parameters')}
            rows={withResolved(written, resolved, manifest)}
            empty={t('parameters.none')}
            columns={[
              { title: t('column.name'), width: '34%', cell: ({ name }) => <code>{name}</code> },
              { title: t('parameters.value'), cell: (parameter) => <Value {...parameter} /> },
            ]}
          />
        )}
      </Loaded>
    </div>
  )
}

function Value({ value, mapping, isDefault, template, isUnresolved }: Parameter) {
  const { t } = useTranslation('runs')
  return (
    <>
      <span className={`${styles['value']} ${mapping !== null ? styles['old'] : isDefault ? 'muted' : ''}`}>
        {valueText(value)}
      </span>
      {isDefault && <small className="muted"> ({t('parameters.default')})</small>}
      {mapping !== null && <Mapped mapping={mapping} />}
      {template !== undefined && (
        <span className={styles['sub']}>{t('parameters.from', { template: valueText(template) })}</span>
      )}
      {isUnresolved === true && <span className={styles['sub']}>{t('parameters.unresolved')}</span>}
    </>
  )
}

function Mapped({ mapping: { action, to, reason } }: { readonly mapping: Mapping }) {
  const { t } = useTranslation('runs')
  return (
    <>
      {' → '}
      <strong className={styles['value']}>
        {action === 'dropped' ? t('parameters.dropped') : valueText(to)}
      </strong>
      <span className={styles['sub']}>{reason}</span>
    </>
  )
}
