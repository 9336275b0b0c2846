import { useCallback, useMemo } from 'react'
import { useTranslation } from 'react-i18next'
import { useAlgorithms, useHasCluster, useHasConnections } from '../../api/algorithms.ts'
import { chooseOperatorIcon } from '../../ui/operator-icon.tsx'
import { addEntry } from './add-entry.ts'
import { appliesModel, isTrainingPart, listLikelyNext, manifestIn } from './add-sources.ts'
import { useEditor, type Popup } from '../editor-state.ts'
import { findEntries, idOfEntry, manifestOfEntry, type Wanted } from './palette-entries.ts'
import { useAdvice, useEntryText } from './palette.tsx'
import { SearchPopup, type Found } from '../commands/search-popup.tsx'

/** The palette's search where one is: a double-click, a dropped edge, a key. */
export function AddPopup({ popup }: { readonly popup: Extract<Popup, { kind: 'add' }> }) {
  const { t } = useTranslation(['editor', 'forms'])
  const editor = useEditor()
  const algorithms = useAlgorithms()
  const hasCluster = useHasCluster()
  const hasConnections = useHasConnections()
  const textOf = useEntryText()
  const advise = useAdvice()
  const { from, into } = popup
  const graph = useMemo(
    () => ({ document: editor.store.getState().document, manifests: algorithms }),
    [editor, algorithms],
  )
  const wanted = useMemo((): Wanted => {
    const portOf = (operator: string, side: 'inputs' | 'outputs', index: number | null) => {
      const port = manifestIn(graph, operator)?.[side][index ?? 0]
      return [port?.type ?? []].flat()
    }
    if (into !== undefined) {
      const gives = portOf(into.target, 'inputs', into.targetPort)
      // A model that feeds a Table port stands for its training rows.
      const takes =
        portOf(into.source, 'outputs', into.sourcePort).find((type) => gives.includes(type)) ?? gives[0]
      return { ...(takes && { takes }), gives }
    }
    if (from === undefined) {
      const [operator] = editor.store.getState().selected
      return {
        likely:
          operator === undefined ? ['read_file', 'read_sql'] : listLikelyNext(graph, { operator, index: 0 }),
      }
    }
    if (from.side === 'in')
      return {
        gives: portOf(from.operator, 'inputs', from.index),
        likely: ['read_file', 'model_hist_gbdt', 'model_eval'],
      }
    const [takes] = portOf(from.operator, 'outputs', from.index)
    return takes === undefined ? {} : { takes, likely: listLikelyNext(graph, from) }
  }, [editor, graph, from, into])
  const isTraining = from?.side === 'out' && wanted.takes === 'Table' && isTrainingPart(graph, from)
  const find = useCallback(
    (search: string): readonly Found[] =>
      findEntries(algorithms, { search, wanted, hasCluster, hasConnections }).map((entry): Found => {
        const { name, about, category } = textOf(entry)
        const texts =
          entry.kind === 'task'
            ? { label: entry.name ?? name, detail: entry.name === null ? '' : name }
            : { label: name, detail: t(`category.${category}`) }
        const act = (): void => addEntry(editor, entry, popup)
        const id = idOfEntry(entry)
        const isLeak = isTraining && entry.kind === 'algorithm' && appliesModel(entry.manifest)
        const description = isLeak ? t('forms:advice.trainingRows') : about
        const icon = chooseOperatorIcon({ manifest: manifestOfEntry(entry), category })
        return { id, ...texts, about, description, icon, tone: category, act }
      }),
    [algorithms, wanted, hasCluster, hasConnections, isTraining, editor, popup, textOf, t],
  )
  return (
    <SearchPopup
      label={t('palette.add')}
      placeholder={t('palette.search')}
      screen={popup.screen}
      find={find}
      advise={advise}
      onClose={() => editor.set({ popup: null })}
    />
  )
}
