import type { DatasetView } from '@celeriac/contracts/http'
import { spellManifest } from '@celeriac/dag'
import { useMemo } from 'react'
import { useTranslation } from 'react-i18next'
import { useAlgorithmName, useAlgorithms } from '../api/algorithms.ts'
import { requests } from '../api/client.ts'
import { keyOf, queryClient } from '../api/queries.ts'
import { manifestOf, type DagDocument } from '../document/document.ts'
import { titleIn } from '../forms/value-shape.ts'
import { labelPort, titleOf } from '../graph/graph-data.ts'
import type { PortPlace } from '../graph/port.tsx'
import { pickDataset } from '../datasets/pick-dataset.ts'
import { useEditor } from './editor-state.ts'

export interface Titles {
  /** What its author calls it, else the algorithm, in the language of the page. */
  readonly operator: (id: string) => string
  /** Adds the name of its data set, or else its id, if another operator has the same title. */
  readonly distinct: (id: string) => string
  readonly port: (place: PortPlace) => string
  /** Undefined if the operator's algorithm has no such parameter. */
  readonly param: (id: string, name: string) => string | undefined
}

/** Shared by all callers, because the list view has one for each input. */
const titleCounts = new WeakMap<
  DagDocument,
  { readonly language: string; readonly counts: Map<string, number> }
>()

/** The canvas has loaded them. A query in each of a long list's inputs would be slow. */
const listLoadedDatasets = (): readonly DatasetView[] =>
  queryClient.getQueryData<{ items: DatasetView[] }>(keyOf(requests.listDatasets({ limit: 200 })))?.items ??
  []

/** Names of what is in the open document, as of the moment of asking. */
export function useTitles(): Titles {
  const { store } = useEditor()
  const { i18n } = useTranslation()
  const algorithms = useAlgorithms()
  const nameOf = useAlgorithmName()
  return useMemo(() => {
    const of = (id: string) => {
      const operator = store.getState().document.operators.get(id)
      return { operator, manifest: manifestOf(algorithms, operator) }
    }
    const readTitle = (id: string): string => {
      const { operator, manifest } = of(id)
      return operator === undefined ? id : titleOf(operator, manifest, nameOf)
    }
    const titleWithData = (id: string): string => {
      const { params = {} } = of(id).operator ?? {}
      const reference = params['dataset'] ?? params['data_id']
      const dataset = reference === undefined ? undefined : pickDataset(listLoadedDatasets(), reference)
      return `${readTitle(id)} (${dataset?.name ?? id})`
    }
    const countTitles = (): ReadonlyMap<string, number> => {
      const { document } = store.getState()
      const known = titleCounts.get(document)
      if (known?.language === i18n.language) return known.counts
      const counts = new Map<string, number>()
      for (const title of [...document.operators.keys()].flatMap((id) => [readTitle(id), titleWithData(id)]))
        counts.set(title, (counts.get(title) ?? 0) + 1)
      titleCounts.set(document, { language: i18n.language, counts })
      return counts
    }
    return {
      operator: readTitle,
      distinct(id) {
        const title = readTitle(id)
        return [title, titleWithData(id)].find((each) => countTitles().get(each) === 1) ?? `${title} (${id})`
      },
      param(id, name) {
        const { operator, manifest } = of(id)
        const spec =
          operator &&
          manifest &&
          spellManifest(manifest, operator.algoName ?? '', operator.params).params.properties[name]
        return (spec && titleIn(spec, i18n.language)) ?? undefined
      },
      port({ operator, side, index }) {
        const port = of(operator).manifest?.[side === 'in' ? 'inputs' : 'outputs'][index]
        if (port === undefined) return String(index)
        return labelPort(of(operator).manifest, port, i18n.language === 'zh')
      },
    }
  }, [store, algorithms, nameOf, i18n.language])
}
