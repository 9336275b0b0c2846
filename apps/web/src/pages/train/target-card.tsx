import type { DatasetView, Outcome } from '@celeriac/contracts/http'
import type { AlgorithmManifest } from '@celeriac/dag'
import { useTranslation } from 'react-i18next'
import { ColumnChoice } from '../../training/column-choice.tsx'
import type { FieldFaults } from '../../training/field-faults.ts'
import { chosenFeatures, isSupervised, type TrainingChoice } from '../../training/training.ts'
import { Select } from '../../ui/fields.tsx'
import { useFormats } from '../../ui/format.tsx'
import { Card } from '../../ui/page.tsx'

export interface PartProps {
  readonly choice: TrainingChoice
  readonly change: (part: Partial<TrainingChoice>) => void
  readonly faults: FieldFaults
  readonly dataset: DatasetView
}

export interface ColumnsPartProps extends PartProps {
  readonly manifest: AlgorithmManifest
}

/** What is to be predicted, and from what. */
export function TargetCard({
  choice,
  change,
  faults,
  dataset: { columns },
  manifest,
  outcomes,
}: ColumnsPartProps & { readonly outcomes: readonly Outcome[] }) {
  const { percent } = useFormats()
  const { t } = useTranslation('models')
  const { t: data } = useTranslation('data')
  const supervised = isSupervised(manifest)
  const target = supervised ? choice.target : null
  return (
    <Card title={t('train.question')}>
      {supervised ? (
        <Select
          label={t('train.target')}
          hint={t('train.targetHint')}
          value={target}
          placeholder={t('train.chooseTarget')}
          fault={faults.at('target')}
          choices={columns.map(({ name, type }) => ({
            value: name,
            label: name,
            detail: data(`type.${type}`),
          }))}
          onChange={(next) => change({ target: next })}
        />
      ) : (
        <p className="muted">{t('train.clusters')}</p>
      )}
      {choice.positive !== undefined && 'pre_value' in manifest.params.properties && (
        <Select
          label={t('train.outcome')}
          hint={t('train.outcomeHint')}
          value={choice.positive}
          fault={faults.at('params.pre_value')}
          choices={outcomes.map(({ label, share }) => ({ value: label, label, detail: percent(share) }))}
          onChange={(positive) => change({ positive })}
        />
      )}
      <ColumnChoice
        label={t('train.features')}
        columns={columns.filter(({ name }) => name !== target)}
        value={chosenFeatures(choice, columns, supervised)}
        fault={faults.at('features')}
        onChange={(features) => change({ features })}
      />
    </Card>
  )
}
