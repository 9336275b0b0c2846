import type { OperatorTaskView } from '@celeriac/contracts/http'
import { type AlgorithmManifest, spellManifest } from '@celeriac/dag'
import { useTranslation } from 'react-i18next'
import type { Operator } from '../../document/document.ts'
import { parametersOf, valueText, type Mapping, type Parameter } from '../../run/parameters.ts'
import { Table } from '../../ui/table.tsx'
import styles from './run.module.css'

export interface OperatorParametersProps {
  readonly operator: OperatorTaskView
  readonly document: Operator | undefined
  readonly manifest: AlgorithmManifest | undefined
}

/** Parameters as they ran, and what was made of those that the document has from older libraries. */
export function OperatorParameters({ operator, document, manifest }: OperatorParametersProps) {
  const { t } = useTranslation('runs')
  const { algoName, params = {} } = document ?? {}
  const spelt = manifest && spellManifest(manifest, algoName ?? manifest.algo_name, params)
  const parameters = parametersOf(params, spelt, operator.compat)
  const mapped = operator.compat.length
  return (
    <div className={styles['section']}>
      {mapped > 0 && <p>{t('parameters.mapped', { count: mapped })}</p>}
      <Table<Parameter>
        label={t('panel.parameters')}
        rows={parameters}
        keyOf={({ name }) => name}
        empty={t('parameters.none')}
        columns={[
          { title: t('column.name'), width: '34%', cell: ({ name }) => <code>{name}</code> },
          {
            title: t('parameters.value'),
            cell: ({ value, mapping, isDefault }) => (
              <>
                <span
                  className={`${styles['value']} ${mapping !== null ? styles['old'] : isDefault ? 'muted' : ''}`}
                >
                  {valueText(value)}
                </span>
                {mapping !== null && <Mapped mapping={mapping} />}
              </>
            ),
          },
          {
            title: '',
            width: '76px',
            cell: ({ isDefault }) => (isDefault ? <small>{t('parameters.default')}</small> : ''),
          },
        ]}
      />
    </div>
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
