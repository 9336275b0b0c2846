import { useCallback } from 'react'
import { useTranslation } from 'react-i18next'
import { useAlgorithmName, useAlgorithms } from '../api/algorithms.ts'
import { useEditor, useEditorState } from '../canvas/editor-state.ts'
import { insertEntry } from '../canvas/palette/add-entry.ts'
import { manifestOf } from '../document/document.ts'
import { previewStoreOf } from '../preview/preview-state.ts'
import { currentPreview } from '../preview/same-work.ts'
import { Button } from '../ui/button.tsx'
import { readAdvisedStep } from './advised-step.ts'
import type { FieldFault } from './field-frame.tsx'

/** Finds the fix that inserts the operator which an error recommends, in front of the operator that failed. */
export function useAdviceFix(): (id: string, message: string) => FieldFault['fix'] {
  const { t } = useTranslation('forms')
  const editor = useEditor()
  const algorithms = useAlgorithms()
  const nameOf = useAlgorithmName()
  const isOff = useEditorState((state) => state.readOnly !== null || state.fault !== null)
  return useCallback(
    (id, message) => {
      const plan = () => {
        const { document } = editor.store.getState()
        const { previewed } = previewStoreOf(editor).getState()
        const edges = (manifestOf(algorithms, document.operators.get(id))?.inputs ?? [])
          .filter(({ type }) => type.includes('Table'))
          .flatMap(({ index }) =>
            document.edges.filter(({ target, targetPort }) => target === id && targetPort === index),
          )
        const tables = edges.map(({ source, sourcePort }) =>
          currentPreview(previewed, document, source)?.outputs.find(({ port }) => port === sourcePort),
        )
        const step = readAdvisedStep(message, algorithms, tables)
        const edge = edges[step?.input ?? -1]
        return (
          step &&
          edge && { ...step, edges: [edge], from: { operator: edge.source, index: edge.sourcePort ?? 0 } }
        )
      }
      const manifest = isOff || !message.includes('algo_') ? undefined : plan()?.manifest
      if (manifest === undefined) return null
      const act = (): void => {
        // The edges may have changed since the button was drawn.
        const step = plan()
        if (step) insertEntry(editor, manifest, step)
      }
      return { label: t('insertStep', { name: nameOf(manifest) }), act }
    },
    [editor, algorithms, nameOf, isOff, t],
  )
}

export function AdviceFix({ id, message }: { readonly id: string; readonly message: string }) {
  const fix = useAdviceFix()(id, message)
  return (
    fix && (
      <div>
        <Button onPress={fix.act}>{fix.label}</Button>
      </div>
    )
  )
}
