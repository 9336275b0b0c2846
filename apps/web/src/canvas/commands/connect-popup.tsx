import { useCallback } from 'react'
import { useTranslation } from 'react-i18next'
import { connect } from '../../document/commands/index.ts'
import { manifestOf, type DagDocument } from '../../document/document.ts'
import { fitsWith } from '../../document/ports.ts'
import type { PortPlace } from '../../graph/port.tsx'
import { useEditor, type Editor, type Popup } from '../editor-state.ts'
import { makeRoomForEdge } from '../layout/make-room.ts'
import { useTitles } from '../titles.ts'
import { SearchPopup, type Found } from './search-popup.tsx'

/** More are found by typing. */
const shownEnds = 200

/** All ports that fit, to choose one by keyboard. Without a port those of the selected operator are offered. */
export function ConnectPopup({ popup }: { readonly popup: Extract<Popup, { kind: 'connect' }> }) {
  const { t } = useTranslation('editor')
  const editor = useEditor()
  const titles = useTitles()
  const find = useCallback(
    (search: string): readonly Found[] => {
      const { document, selected } = editor.store.getState()
      const [only = ''] = selected
      const ends = popup.end === null ? portsOf(editor, document, only) : [popup.end]
      const words = search.toLowerCase().split(/\s+/)
      const found: { readonly item: Found; readonly rank: number }[] = []
      for (const end of ends) {
        const fitOf = fitsWith(document, editor.host.algorithms(), endOf(end))
        for (const id of document.operators.keys()) {
          const name = `${titles.distinct(id)} ${id}`.toLowerCase()
          if (id === end.operator || !words.every((word) => name.includes(word))) continue
          for (const other of portsOf(editor, document, id)) {
            const fit = fitOf(endOf(other))
            if (!fit.fits || fit.edge.sourcePort === null) continue
            // What is missing comes first, what would replace something last.
            const rank =
              (fit.replaces === null ? 0 : 4) + (end.side === 'in' ? 0 : 2) + Number(fit.isFittedTable)
            const item: Found = {
              id: `${end.side}${end.index} ${id} ${other.side}${other.index}`,
              label: `${end.side === 'out' ? '→' : '←'} ${titles.distinct(id)}`,
              detail: [
                popup.end === null ? `${titles.port(end)} ${end.side === 'out' ? '→' : '←'}` : '',
                titles.port(other),
                fit.isFittedTable ? `(${t('connect.fittedTable')})` : '',
                fit.replaces === null ? '' : `· ${t('connect.replaces')}`,
              ].join(' '),
              about: id,
              act: () => editor.change((now) => makeRoomForEdge(connect(now, fit), fit.edge)),
            }
            found.push({ item, rank })
          }
        }
      }
      return found
        .toSorted((a, b) => a.rank - b.rank)
        .slice(0, shownEnds)
        .map(({ item }) => item)
    },
    [editor, popup, titles, t],
  )
  return (
    <SearchPopup
      label={t('connect.title')}
      placeholder={t('connect.search')}
      screen={popup.screen}
      find={find}
      onClose={() => editor.set({ popup: null })}
    />
  )
}

export const endOf = ({ operator, side, index }: PortPlace) =>
  ({ id: operator, side: side === 'in' ? 'input' : 'output', port: index }) as const

function portsOf(editor: Editor, document: DagDocument, operator: string): readonly PortPlace[] {
  const manifest = manifestOf(editor.host.algorithms(), document.operators.get(operator))
  return [
    ...(manifest?.outputs ?? []).map(({ index }): PortPlace => ({ operator, side: 'out', index })),
    ...(manifest?.inputs ?? []).map(({ index }): PortPlace => ({ operator, side: 'in', index })),
  ]
}
