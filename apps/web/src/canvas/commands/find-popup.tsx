import { useCallback } from 'react'
import { useTranslation } from 'react-i18next'
import { useAlgorithms } from '../../api/algorithms.ts'
import type { Point } from '../../document/document.ts'
import { manifestOf } from '../../document/document.ts'
import { categoryOf } from '../../graph/graph-data.ts'
import { chooseOperatorIcon } from '../../ui/operator-icon.tsx'
import { editorCommands, isOffered } from './editor-commands.ts'
import { useEditor } from '../editor-state.ts'
import { showKeys } from './keys.ts'
import { show } from './navigate.ts'
import { SearchPopup, type Found } from './search-popup.tsx'
import { useTitles } from '../titles.ts'

/** More are found by typing more. */
const shownOperators = 60

/**
 * Everything that can be done, and every operator: by id, name, algorithm or column. At a place of the canvas only what can
 * be done there.
 */
export function FindPopup({ screen }: { readonly screen: Point | null }) {
  const { t } = useTranslation('editor')
  const editor = useEditor()
  const algorithms = useAlgorithms()
  const titles = useTitles()
  const find = useCallback(
    (search: string): readonly Found[] => {
      const state = editor.store.getState()
      const words = search.toLowerCase().split(/\s+/)
      const fits = (text: string): boolean => words.every((word) => text.toLowerCase().includes(word))
      const operators: Found[] = []
      for (const [id, operator] of screen === null ? state.document.operators : []) {
        if (operators.length >= shownOperators) break
        const { algoName, taskName, params } = operator
        const title = titles.operator(id)
        const manifest = manifestOf(algorithms, operator)
        const names = `${title} ${id} ${algoName} ${taskName} ${manifest?.en_name} ${manifest?.cn_name}`
        const isNamed = fits(names)
        // Columns are in the parameters.
        if (!isNamed && (search.trim().length < 3 || !fits(JSON.stringify(params)))) continue
        const category = categoryOf(operator, manifest)
        operators.push({
          id: `operator ${id}`,
          label: title,
          detail: id,
          icon: chooseOperatorIcon({ manifest, category }),
          tone: category,
          act: () => show(editor, id),
        })
      }
      const commands = editorCommands.flatMap((command): Found[] => {
        const { id, keys = [], icon, whyNot, run } = command
        const label = t(`command.${id}`)
        if (id === 'find' || !isOffered(command, state) || !fits(`${label} ${id}`)) return []
        const reason = whyNot?.(state) ?? null
        if (screen !== null && (reason !== null || icon === undefined || command.group === 'document'))
          return []
        return [
          {
            id: `command ${id}`,
            label,
            detail: keys
              .slice(0, 1)
              .map((combination) => showKeys(combination).join(' '))
              .join(''),
            ...(icon && { icon }),
            whyNot: reason === null ? null : t(`why.${reason}`),
            act: () => run(editor),
          },
        ]
      })
      return search.trim() === '' ? [...commands, ...operators] : [...operators, ...commands]
    },
    [editor, algorithms, titles, t, screen],
  )
  return (
    <SearchPopup
      label={screen === null ? t('command.find') : t('search.actions')}
      placeholder={screen === null ? t('search.all') : t('search.actions')}
      screen={screen}
      find={find}
      onClose={() => editor.set({ popup: null })}
    />
  )
}
