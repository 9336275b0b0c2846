import { useCallback, useMemo } from 'react'
import { useTranslation } from 'react-i18next'
import { useAlgorithms } from '../api/algorithms.ts'
import { manifestOf } from '../document/document.ts'
import { categoryIcons } from '../graph/operator-node.tsx'
import { addEntry } from './add-entry.ts'
import { useEditor, type Popup } from './editor-state.ts'
import { findEntries, idOfEntry, type Wanted } from './palette-entries.ts'
import { useEntryText } from './palette.tsx'
import { SearchPopup, type Found } from './search-popup.tsx'

/** The palette's search where one is: a double-click, a dropped edge, a key. */
export function AddPopup({ popup }: { readonly popup: Extract<Popup, { kind: 'add' }> }) {
  const { t } = useTranslation('editor')
  const editor = useEditor()
  const algorithms = useAlgorithms()
  const textOf = useEntryText()
  const { from, into } = popup
  const wanted = useMemo((): Wanted => {
    const portOf = (operator: string, side: 'inputs' | 'outputs', index: number | null) => {
      const { operators } = editor.store.getState().document
      const port = manifestOf(algorithms, operators.get(operator))?.[side][index ?? 0]
      return [port?.type ?? []].flat()
    }
    if (into !== undefined) {
      const [takes] = portOf(into.source, 'outputs', into.sourcePort)
      return { ...(takes && { takes }), gives: portOf(into.target, 'inputs', into.targetPort) }
    }
    if (from === undefined) return {}
    if (from.side === 'in') return { gives: portOf(from.operator, 'inputs', from.index) }
    const [takes] = portOf(from.operator, 'outputs', from.index)
    return takes === undefined ? {} : { takes }
  }, [editor, algorithms, from, into])
  const find = useCallback(
    (search: string): readonly Found[] =>
      findEntries(algorithms, { search, wanted }).map((entry): Found => {
        const { name, about, category } = textOf(entry)
        const texts =
          entry.kind === 'task'
            ? { label: entry.name ?? name, detail: entry.name === null ? '' : name }
            : { label: name, detail: t(`category.${category}`) }
        const act = (): void => addEntry(editor, entry, popup)
        return { id: idOfEntry(entry), ...texts, about, icon: categoryIcons[category], tone: category, act }
      }),
    [algorithms, wanted, editor, popup, textOf, t],
  )
  return (
    <SearchPopup
      label={t('palette.add')}
      placeholder={t('palette.search')}
      screen={popup.screen}
      find={find}
      onClose={() => editor.set({ popup: null })}
    />
  )
}
