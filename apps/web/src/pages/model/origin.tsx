import type { ModelView } from '@celeriac/contracts/http'
import { Link } from '@tanstack/react-router'
import { useTranslation } from 'react-i18next'
import type { JsonObject } from '@celeriac/core'
import { useAlgorithmName, useAlgorithms } from '../../api/algorithms.ts'
import { useDataset } from '../../datasets/dataset-select.tsx'
import { deployedText } from '../../models/model-lines.ts'
import { inputsOf } from '../../models/signature.ts'
import { When } from '../../ui/format.tsx'
import { Facts, Stack } from '../../ui/page.tsx'
import { Table } from '../../ui/table.tsx'
import { requests } from '../../api/client.ts'
import { useRead } from '../../api/queries.ts'
import { readDocument } from '../../document/document.ts'
import styles from './model.module.css'
import { readDatasetReference } from '../../datasets/pick-dataset.ts'

/** Where a version came from, what it asks for and how it is served. */
export function Origin({ model }: { readonly model: ModelView }) {
  const { t } = useTranslation('models')
  const { t: data } = useTranslation('data')
  const algorithms = useAlgorithms()
  const nameOf = useAlgorithmName()
  const datasets = useTrainingData(model.run_id)
  const { deployment, serving } = model
  const algorithm = deployedText(model, 'algorithm')
  const manifest = algorithms.get(algorithm)
  const runtime = serving?.['runtime']
  const params = Object.entries((deployment['params'] ?? {}) as Record<string, unknown>)
  const libraries = Object.entries((deployment['library_versions'] ?? {}) as Record<string, string>)
  return (
    <Stack>
      <Facts
        facts={[
          [t('algorithm'), manifest === undefined ? algorithm : nameOf(manifest)],
          [
            t('imported' in deployment ? 'origin.sample' : 'origin.data'),
            datasets.length === 0 ? '–' : datasets.map((id) => <DatasetLink key={id} id={id} />),
          ],
          [
            t('origin.run'),
            <Link key="run" to="/runs/$run" params={{ run: model.run_id }}>
              {model.operator_id}
            </Link>,
          ],
          [t('deployed'), <When key="when" at={model.created_at} />],
          [
            t('origin.served'),
            runtime === 'native'
              ? t('origin.native', { difference: Number(serving?.['max_difference'] ?? 0).toExponential(0) })
              : t('origin.python'),
          ],
          ...(model.threshold === undefined ? [] : [[t('threshold'), String(model.threshold)] as const]),
          [t('origin.hash'), deployedText(model, 'data_hash').slice(0, 19) || '–'],
        ]}
      />
      <h3>{t('origin.inputs')}</h3>
      <Table
        label={t('origin.inputs')}
        rows={inputsOf(model)}
        keyOf={({ name }) => name}
        empty={t('origin.tooLong')}
        columns={[
          { title: t('origin.input'), cell: ({ name }) => name },
          {
            title: data('page.type'),
            cell: ({ type, min, max }) =>
              data(`type.${type}`) +
              (min === undefined ? '' : ` ≥ ${min}`) +
              (max === undefined ? '' : ` ≤ ${max}`),
          },
          {
            title: data('page.missing'),
            cell: ({ nullable }) => t(nullable ? 'origin.mayMiss' : 'origin.mustBe'),
          },
        ]}
      />
      <h3>{t('origin.params')}</h3>
      <Values values={params.filter(([, value]) => value !== null)} />
      <h3>{t('origin.libraries')}</h3>
      <Values values={libraries} />
    </Stack>
  )
}

function DatasetLink({ id }: { readonly id: string }) {
  const { data } = useDataset(id)
  return (
    <Link to="/datasets/$dataset" params={{ dataset: id }}>
      {data?.name ?? id}
    </Link>
  )
}

const Values = ({ values }: { readonly values: readonly (readonly [string, unknown])[] }) => (
  <dl className={styles['params']}>
    {values.map(([name, value]) => (
      <div key={name}>
        <dt>{name}</dt>
        <dd>{typeof value === 'string' ? value : JSON.stringify(value)}</dd>
      </div>
    ))}
  </dl>
)

/** Names or ids of the data sets that a run read, by its document. None while that is read, or when the run is gone. */
function useTrainingData(runId: string): readonly string[] {
  const { data: run } = useRead(requests.getRun(runId))
  const { data: dag } = useRead(requests.getDagVersion(run?.dag_id ?? '', run?.dag_version ?? 0), {
    isOff: run === undefined,
  })
  if (dag === undefined) return []
  const ids = [...readDocument(dag.document as JsonObject).operators.values()].flatMap(({ params }) =>
    readDatasetReference(params['dataset'] ?? params['data_id']),
  )
  return [...new Set(ids)]
}
