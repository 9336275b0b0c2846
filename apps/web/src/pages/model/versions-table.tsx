import type { ModelView } from '@celeriac/contracts/http'
import { measuredLabel } from '@celeriac/core'
import { useTranslation } from 'react-i18next'
import { useAlgorithmTitle } from '../../api/algorithms.ts'
import { deployedText, isFromTrial } from '../../models/model-lines.ts'
import { chooseLeadingMeasures } from '../../report/measures.ts'
import { Tag } from '../../ui/tag.tsx'
import { PositiveLabel } from '../../report/positive-label.tsx'
import { Button } from '../../ui/button.tsx'
import { useFormats, When } from '../../ui/format.tsx'
import { Table, type Column } from '../../ui/table.tsx'

export interface VersionsTableProps {
  readonly versions: readonly ModelView[]
  readonly chosen: number | undefined
  readonly onChoose: (version: number) => void
}

/** Versions beside each other: the same measures in the same columns. */
export function VersionsTable({ versions, chosen, onChoose }: VersionsTableProps) {
  const { t } = useTranslation('models')
  const { t: common } = useTranslation()
  const { number } = useFormats()
  const titleOf = useAlgorithmTitle()
  // An imported version has no measures, and must not hide those of the others.
  const measured = versions.find(({ metrics }) => Object.keys(metrics).length > 0)
  const measures = chooseLeadingMeasures(measured?.metrics ?? {})
  return (
    <Table
      label={t('versions')}
      rows={versions}
      keyOf={({ version }) => String(version)}
      isSelected={({ version }) => version === chosen}
      columns={[
        {
          title: common('column.version'),
          cell: ({ version }) => (
            <Button look="quiet" aria-pressed={version === chosen} onPress={() => onChoose(version)}>
              {t('version', { version })}
            </Button>
          ),
          width: '130px',
        },
        {
          title: t('aliases'),
          cell: (model) => (
            <>
              {model.aliases.map((alias) => (
                <Tag key={alias} tone={alias === 'champion' ? 'good' : 'busy'}>
                  {alias}
                </Tag>
              ))}
              {model.doubts !== undefined && <Tag tone="wait">{t('doubt.mark')}</Tag>}
              {isFromTrial(model) && <Tag tone="wait">{t('trial.mark')}</Tag>}
              {model.archived_at !== null && <Tag>{t('archived')}</Tag>}
            </>
          ),
        },
        { title: t('algorithm'), cell: (model) => titleOf(deployedText(model, 'algorithm')) || '–' },
        ...measures.map((name): Column<ModelView> => ({
          title: t(`measure.${name}` as 'measure.auc', { defaultValue: name }),
          cell: ({ metrics, deployment }) =>
            typeof metrics[name] === 'number' ? (
              <>
                {number(metrics[name])}
                <PositiveLabel label={measuredLabel(name, deployment['positive_label'])} />
              </>
            ) : (
              '–'
            ),
          align: 'end',
        })),
        { title: t('deployed'), cell: (model) => <When at={model.created_at} /> },
        { title: common('column.by'), cell: (model) => model.created_by ?? '–' },
      ]}
    />
  )
}
