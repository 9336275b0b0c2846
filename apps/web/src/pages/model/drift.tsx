import type { ModelDriftView, ModelView } from '@celeriac/contracts/http'
import { useMemo } from 'react'
import { useTranslation } from 'react-i18next'
import { requests } from '../../api/client.ts'
import { useRead } from '../../api/queries.ts'
import { driftOption } from '../../report/chart-options.ts'
import { Tag } from '../../ui/tag.tsx'
import { Chart } from '../../ui/chart.tsx'
import { useFormats } from '../../ui/format.tsx'
import { Loaded } from '../../ui/loaded.tsx'
import { Facts, Stack } from '../../ui/page.tsx'
import { Table } from '../../ui/table.tsx'

const tones = { stable: 'good', moderate: 'warn', shifted: 'bad', unknown: 'idle' } as const

/** Compares served scores and inputs with the version's reference. */
export function Drift({ model: { name, version } }: { readonly model: ModelView }) {
  const drift = useRead(requests.getModelDrift(name, version), { everyMs: 30_000 })
  return <Loaded from={drift}>{(loaded) => <DriftView drift={loaded} />}</Loaded>
}

function DriftView({ drift }: { readonly drift: ModelDriftView }) {
  const { t } = useTranslation('models')
  const { number } = useFormats()
  const names = useMemo(() => ({ expected: t('drift.expected'), served: t('drift.served') }), [t])
  const option = useMemo(() => driftOption(drift.bins, names, number), [drift.bins, names, number])
  return (
    <Stack>
      <p>
        <Tag tone={tones[drift.verdict]}>{t(`drift.${drift.verdict}`)}</Tag>{' '}
        {drift.reason === null
          ? t(`drift.${drift.verdict}Meaning`)
          : t(`drift.${drift.reason}`, { scores: drift.scores, least: drift.least_scores })}
      </p>
      {drift.reference === 'training' && drift.score !== 'cluster' && drift.score !== 'predict_label' && (
        <p>{t('drift.inSample')}</p>
      )}
      <Facts
        facts={[
          ['PSI', drift.psi === null ? '–' : number(drift.psi)],
          [t('drift.scores'), number(drift.scores)],
          [t('drift.of'), drift.score ?? '–'],
          [t('drift.reference'), drift.reference ? t(`drift.${drift.reference}`) : '–'],
          [t('drift.rows'), drift.expected_rows === null ? '–' : number(drift.expected_rows)],
        ]}
      />
      {drift.bins.length > 0 && <Chart label={t('drift.label')} option={option} height={240} />}
      {drift.inputs !== undefined && drift.inputs.length > 0 && <InputTable inputs={drift.inputs} />}
    </Stack>
  )
}

function InputTable({ inputs }: { readonly inputs: NonNullable<ModelDriftView['inputs']> }) {
  const { t } = useTranslation('models')
  const { number, percent } = useFormats()
  const formatCount = (count: number | null, rows: number): string => {
    if (count === null) return '–'
    return count === 0 ? '0' : `${number(count)} (${percent(count / rows)})`
  }
  return (
    <Table
      label={t('drift.inputs')}
      rows={inputs}
      keyOf={({ name }) => name}
      columns={[
        {
          title: t('drift.input'),
          cell: ({ name, free_text: isText }) => (isText ? t('drift.freeText', { name }) : name),
        },
        {
          title: t('drift.verdict'),
          cell: ({ verdict }) => <Tag tone={tones[verdict]}>{t(`drift.${verdict}`)}</Tag>,
        },
        { title: 'PSI', cell: ({ psi }) => (psi === null ? '–' : number(psi, 2)), align: 'end' },
        { title: t('drift.nulls'), cell: ({ nulls, rows }) => formatCount(nulls, rows), align: 'end' },
        {
          title: t('drift.expectedNulls'),
          cell: (input) => percent(input.expected_null_share),
          align: 'end',
        },
        {
          title: t('drift.unknownCategories'),
          cell: ({ unknown, rows }) => formatCount(unknown, rows),
          align: 'end',
        },
      ]}
    />
  )
}
