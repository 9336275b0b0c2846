import { useMemo } from 'react'
import { useTranslation } from 'react-i18next'
import { useAlgorithmName, useAlgorithms } from '../api/algorithms.ts'
import { manifestOf } from '../document/document.ts'
import { labelPort, titleOf } from '../graph/graph-data.ts'
import type { PortPlace } from '../graph/port.tsx'
import { useEditor } from './editor-state.ts'

export interface Titles {
  /** What its author calls it, else the algorithm, in the language of the page. */
  readonly operator: (id: string) => string
  readonly port: (place: PortPlace) => string
}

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
    return {
      operator(id) {
        const { operator, manifest } = of(id)
        return operator === undefined ? id : titleOf(operator, manifest, nameOf)
      },
      port({ operator, side, index }) {
        const port = of(operator).manifest?.[side === 'in' ? 'inputs' : 'outputs'][index]
        if (port === undefined) return String(index)
        return labelPort(of(operator).manifest, port, i18n.language === 'zh')
      },
    }
  }, [store, algorithms, nameOf, i18n.language])
}
