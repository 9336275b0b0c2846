import type { DatasetView } from '@celeriac/contracts/http'
import type { DatasetColumn } from '@celeriac/core'
import { useQueries } from '@tanstack/react-query'
import { useContext } from 'react'
import { useTranslation } from 'react-i18next'
import { useAlgorithms, useAlgorithmTitle } from '../api/algorithms.ts'
import { requests } from '../api/client.ts'
import { readQuery } from '../api/queries.ts'
import { useEditor, useEditorState } from '../canvas/editor-state.ts'
import { findUnprepared, insertSteps, planSteps } from '../canvas/palette/prepare-trainer.ts'
import { moveOperators } from '../document/commands/index.ts'
import { reachedFrom } from '../document/ports.ts'
import { pickDataset } from '../datasets/pick-dataset.ts'
import { Button } from '../ui/button.tsx'
import { Note } from '../ui/fault.tsx'
import { Stack } from '../ui/page.tsx'
import { FormScopeContext } from './form-scope.ts'

const mostNames = 5
const listNames = (names: readonly string[]): string =>
  names.slice(0, mostNames).join(', ') + (names.length > mostNames ? ', …' : '')

/** Offers the preparation of the Train page to a trainer whose table has text or missing values. */
export function PrepareFix({
  id,
  datasets,
}: {
  readonly id: string
  readonly datasets: readonly DatasetView[]
}) {
  const { t } = useTranslation('forms')
  const editor = useEditor()
  const manifests = useAlgorithms()
  const titleOf = useAlgorithmTitle()
  const document = useEditorState((state) => state.document)
  const [input] = useContext(FormScopeContext).inputs
  const columns = (input?.isGuess === true ? [] : (input?.columns ?? [])) as readonly DatasetColumn[]
  const found = findUnprepared({ document, manifests }, id, columns)
  const sources = [...(found === null ? [] : reachedFrom(document, id, 'upstream'))].flatMap((each) => {
    const params = document.operators.get(each)?.params ?? {}
    return pickDataset(datasets, params['dataset'] ?? params['data_id'])?.id ?? []
  })
  const samples = useQueries({
    queries: [...new Set(sources)].map((source) => readQuery(requests.previewDataset(source, { rows: 0 }))),
  })
  if (found === null || samples.some(({ isLoading }) => isLoading)) return null
  const planned = planSteps(
    found,
    samples.flatMap(({ data }) => data ?? []),
  )
  const preparesItself =
    found.target !== null &&
    found.takes !== 'bins' &&
    !found.refused.some(({ type }) => type.startsWith('date'))
  const prepare = (): void => {
    const { places } = editor.store.getState()
    editor.change((now) => {
      // The new operators get coordinates, so the others must keep the places at which they are shown.
      const placed = moveOperators(now, { ids: places.keys(), by: { x: 0, y: 0 }, shownAt: places })
      return insertSteps({ document: placed, manifests }, id, planned)
    })
  }
  return (
    <Note>
      <Stack>
        <p>
          {t(preparesItself ? 'prepare.itself' : 'prepare.why', {
            columns: listNames(found.refused.map(({ name }) => name)),
          })}
        </p>
        <Button onPress={prepare}>{t('prepare.fix')}</Button>
        <p>
          {t('prepare.adds', { steps: planned.steps.map(({ algorithm }) => titleOf(algorithm)).join(', ') })}{' '}
          {planned.leftOut.length > 0 && t('prepare.leftOut', { columns: listNames(planned.leftOut) })}
        </p>
      </Stack>
    </Note>
  )
}
