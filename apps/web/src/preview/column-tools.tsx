/** Marks new and changed columns in the editor's tables, and lets a heading add an operator. */
import { EllipsisVertical } from 'lucide-react'
import type { ReactNode } from 'react'
import { useTranslation } from 'react-i18next'
import { useAlgorithmName, useAlgorithms } from '../api/algorithms.ts'
import { useSearchChange } from '../app/search.ts'
import { insertEntry } from '../canvas/palette/add-entry.ts'
import type { Output } from '../canvas/palette/add-sources.ts'
import { useEditor, useEditorState } from '../canvas/editor-state.ts'
import { manifestOf, type Edge } from '../document/document.ts'
import { listIn, objectIn } from '../document/json.ts'
import { findInputColumns } from '../forms/columns-at.ts'
import { useTrialColumns } from '../forms/use-trial-columns.ts'
import { ColumnToolsContext, type ColumnTools } from '../table/column-tools.ts'
import type { TableColumn } from '../table/table-source.ts'
import { MenuButton } from '../ui/menu.tsx'
import { compareColumns, findInputTable } from './column-changes.ts'
import { listColumnSteps } from './column-steps.ts'
import { usePreviewed } from './preview-state.ts'
import styles from './preview.module.css'
import { currentPreview } from './same-work.ts'

/** Returns the tools for an output port of the operator, or for an edge that feeds it. */
export function useColumnTools(id: string): (place: number | Edge) => ColumnTools {
  const algorithms = useAlgorithms()
  const document = useEditorState((state) => state.document)
  const previewed = usePreviewed()
  const tried = useTrialColumns(document, id)
  const operator = document.operators.get(id)
  const [manifest, params] = [manifestOf(algorithms, operator), operator?.params ?? {}]
  return (place) => {
    if (typeof place !== 'number') {
      // An unfinished operator shows its input, where the column in work must stay in view.
      const named = new Set([params, ...listIn(params['conditions'])].map((each) => objectIn(each)['column']))
      const from = { operator: place.source, index: place.sourcePort ?? 0 }
      return {
        isLeading: (name) => named.has(name),
        render: (column, cells) => <HeadingTools {...{ column, cells, from }} edges={[place]} />,
      }
    }
    const names = findInputColumns(
      { document, algorithms, datasets: [], previewed, tried },
      id,
      0,
    )?.columns.map(({ name }) => name)
    const before = findInputTable(previewed, document, id)
    const after = currentPreview(previewed, document, id)?.outputs.find(({ port }) => port === place)
    const findChange = manifest && names && compareColumns({ manifest, params, names, before, after })
    const edges = document.edges.filter(({ source, sourcePort }) => source === id && sourcePort === place)
    return {
      isLeading: (name) => findChange?.(name) !== undefined,
      render: (column, cells) => (
        <HeadingTools
          {...{ column, cells, edges }}
          from={{ operator: id, index: place }}
          change={findChange?.(column.name)}
        />
      ),
    }
  }
}

export function OutputTools({
  operator,
  children,
}: {
  readonly operator: string
  readonly children: ReactNode
}) {
  return <ColumnToolsContext value={useColumnTools(operator)}>{children}</ColumnToolsContext>
}

interface HeadingToolsProps {
  readonly column: TableColumn
  readonly cells: readonly unknown[]
  readonly change?: 'new' | 'changed' | undefined
  readonly from: Output
  /** These will start at the new operator. */
  readonly edges: readonly Edge[]
}

function HeadingTools({ column, cells, change, from, edges }: HeadingToolsProps) {
  const { t } = useTranslation('preview')
  const editor = useEditor()
  const nameOf = useAlgorithmName()
  const changeAddress = useSearchChange()
  const isOff = useEditorState((state) => state.readOnly !== null || state.fault !== null)
  const items = listColumnSteps(column, cells).flatMap(([id, params]) => {
    const manifest = editor.host.algorithms().get(`algo_local_${id}`)
    if (manifest === undefined) return []
    const act = (): void => {
      // The new operator has no output until it runs.
      changeAddress({ panel: 'preview' })
      insertEntry(editor, manifest, { params, from, edges })
    }
    return { id, label: id === 'select_columns' ? t('column.remove') : nameOf(manifest), act }
  })
  return (
    <span className={styles['tools']}>
      {change !== undefined && <mark>{t(`column.${change}`)}</mark>}
      {!isOff && (
        <MenuButton icon={EllipsisVertical} label={t('column.menu', { name: column.name })} items={items} />
      )}
    </span>
  )
}
