import type { BodyOf } from '@celeriac/client'
import type { DatasetView } from '@celeriac/contracts/http'
import { stringifyDecoded } from '@celeriac/core'
import { GraduationCap, Upload } from 'lucide-react'
import { useImperativeHandle, useState, type FormEvent, type Ref } from 'react'
import { useTranslation } from 'react-i18next'
import { useAlgorithms } from '../../api/algorithms.ts'
import { api } from '../../api/client.ts'
import { useChange } from '../../api/queries.ts'
import { useWhyNot } from '../../api/session.ts'
import { DatasetSelect, useDataset } from '../../datasets/dataset-select.tsx'
import { fieldFaults } from '../../training/field-faults.ts'
import { LinkButton } from '../../ui/link-button.tsx'
import { findRoundedParams, paramsOf } from '../../training/params.ts'
import { chosenFeatures, isSupervised, trainBody, type TrainingChoice } from '../../training/training.ts'
import { useRunKey } from '../../run/start/run-key.ts'
import { Button } from '../../ui/button.tsx'
import { Fault } from '../../ui/fault.tsx'
import { Card } from '../../ui/page.tsx'
import { AlgorithmCard } from './algorithm-card.tsx'
import { ModelCard } from './model-card.tsx'
import { TargetCard } from './target-card.tsx'
import styles from './train.module.css'
import { useOutcome } from './use-outcome.ts'

export interface TrainFormHandle {
  /** Unticks these features, and trains again if the form is complete. */
  readonly leaveOut: (columns: readonly string[]) => void
}

export interface TrainFormProps {
  readonly ref: Ref<TrainFormHandle>
  readonly dataset: number | null
  readonly onDataset: (id: number) => void
  readonly onStarted: (task: string) => void
}

const initial: TrainingChoice = {
  algorithm: 'algo_local_model_gbdt',
  target: null,
  features: null,
  prepare: 'auto',
  test: '20',
  model: null,
  serves: false,
  params: {},
}
const fields = [
  'dataset',
  'target',
  'algorithm',
  'features',
  'transforms',
  'split',
  'group_col',
  'time_col',
  'name',
  'evaluate',
  'deploy.alias',
  'deploy.name',
  'deploy.threshold',
]

export function TrainForm({ ref, dataset: id, onDataset, onStarted }: TrainFormProps) {
  const { t } = useTranslation('models')
  const { data: dataset } = useDataset(id)
  const [choice, setChoice] = useState(initial)
  const algorithms = useAlgorithms()
  const manifest = algorithms.get(choice.algorithm)
  const whyNot = useWhyNot('editor')
  const runKey = useRunKey()
  const train = useChange(
    (body: object) =>
      api.train(body as BodyOf<'train'>, {
        idempotencyKey: runKey.of(body),
        stringify: stringifyDecoded,
      }),
    'runs',
    'dags',
  )
  const params = manifest === undefined ? [] : paramsOf(manifest).map(({ name }) => `params.${name}`)
  const faults = fieldFaults(train.error, [...fields, ...params])
  const change = (part: Partial<TrainingChoice>): void => {
    setChoice({ ...choice, ...part })
    // What the server said was about the request before.
    if (train.isError) train.reset()
  }
  const { outcomes, positive, ids, isLoading } = useOutcome(choice, dataset)
  const chosen = { ...(dataset === undefined ? choice : withoutStaleColumns(choice, dataset)), positive, ids }
  const lacksTarget = manifest !== undefined && isSupervised(manifest) && chosen.target === null
  const isReady =
    !lacksTarget &&
    !isLoading &&
    dataset !== undefined &&
    manifest !== undefined &&
    findRoundedParams(manifest, choice.params).size === 0
  const start = (wanted: TrainingChoice): void => {
    if (!isReady || whyNot !== null) return
    train.mutate(trainBody(wanted, dataset, manifest), {
      onSuccess: ({ task_id: task }) => {
        runKey.renewSoon()
        onStarted(task)
      },
    })
  }
  const submit = (event: FormEvent): void => {
    event.preventDefault()
    start(chosen)
  }
  useImperativeHandle(ref, () => ({
    leaveOut(columns) {
      const features = chosenFeatures(chosen, dataset?.columns ?? [], true).filter(
        (name) => !columns.includes(name),
      )
      change({ features })
      start({ ...chosen, features })
    },
  }))
  const part = { choice: chosen, change, faults }
  return (
    <form className={styles['form']} onSubmit={submit} aria-label={t('train.title')}>
      <Card
        title={t('train.data')}
        actions={
          <LinkButton to="/datasets" icon={Upload}>
            {t('train.upload')}
          </LinkButton>
        }
      >
        <DatasetSelect
          value={id}
          fault={faults.at('dataset')}
          onChange={(next) => {
            if (train.isError) train.reset()
            onDataset(next)
          }}
        />
      </Card>
      {dataset !== undefined && manifest !== undefined && (
        <>
          <TargetCard {...part} outcomes={outcomes} dataset={dataset} manifest={manifest} />
          <AlgorithmCard {...part} dataset={dataset} manifest={manifest} />
          <ModelCard {...part} dataset={dataset} />
        </>
      )}
      <div className={styles['submit']}>
        <Button
          type="submit"
          look="main"
          icon={GraduationCap}
          isDisabled={!isReady || train.isPending}
          whyNot={whyNot}
        >
          {t('train.submit')}
        </Button>
        {dataset === undefined && <span className="muted">{t('train.chooseFirst')}</span>}
        {dataset !== undefined && lacksTarget && <span className="muted">{t('train.chooseTarget')}</span>}
      </div>
      <Fault error={faults.rest} />
    </form>
  )
}

/** A column that the data set does not have belongs to the one before. */
function withoutStaleColumns(choice: TrainingChoice, dataset: DatasetView): TrainingChoice {
  const has = (column: string | null | undefined): boolean =>
    dataset.columns.some(({ name }) => name === column)
  return {
    ...choice,
    ...(!has(choice.target) && { target: null }),
    ...(!has(choice.holdOut?.column) && { holdOut: null }),
  }
}
