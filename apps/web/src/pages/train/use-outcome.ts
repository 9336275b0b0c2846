import { findKeptOutcome, listOutcomes, type DatasetView, type Outcome } from '@celeriac/contracts/http'
import { requests } from '../../api/client.ts'
import { useRead } from '../../api/queries.ts'
import { previewRows } from '../../datasets/dataset-preview.ts'
import { modelLines } from '../../models/model-lines.ts'
import { listIds } from '../../templates/template-columns.ts'
import type { TrainingChoice } from '../../training/training.ts'

export interface OutcomeChoice {
  readonly outcomes: readonly Outcome[]
  /** The user's choice, else that of the model's serving version, else the rarer label. */
  readonly positive: string | undefined
  readonly ids: readonly string[]
  readonly isLoading: boolean
}

export function useOutcome(choice: TrainingChoice, dataset: DatasetView | undefined): OutcomeChoice {
  const sample = useRead(requests.previewDataset(dataset?.id ?? 0, { rows: previewRows }), {
    isOff: dataset === undefined,
  })
  const outcomes = sample.data === undefined ? [] : listOutcomes(sample.data, choice.target)
  const name = (choice.model ?? dataset?.name ?? '').trim()
  const versions = useRead(requests.listModels({ name, limit: 200 }), {
    isOff: name === '' || outcomes.length === 0,
  })
  const served = modelLines(versions.data?.items ?? []).find((line) => line.name === name)?.serving
  const chosen =
    outcomes.find(({ label }) => label === choice.positive) ??
    findKeptOutcome(outcomes, served?.deployment) ??
    outcomes[0]
  const ids = sample.data === undefined ? [] : listIds(sample.data)
  return { outcomes, ids, positive: chosen?.label, isLoading: sample.isLoading || versions.isLoading }
}
