import type { AlgorithmManifest } from '@celeriac/dag'
import { ChevronDown, ChevronRight, X } from 'lucide-react'
import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { disconnect } from '../../document/commands/index.ts'
import type { PortPlace } from '../../graph/port.tsx'
import { Button, IconButton } from '../../ui/button.tsx'
import { useEditor, useEditorState } from '../editor-state.ts'
import styles from './operator-panel.module.css'
import { useTitles } from '../titles.ts'

export interface OperatorInputsProps {
  readonly operator: string
  readonly manifest: AlgorithmManifest
}

/** What feeds each input: wiring without a mouse. */
export function OperatorInputs({ operator, manifest }: OperatorInputsProps) {
  const { t } = useTranslation('editor')
  const titles = useTitles()
  const edges = useEditorState((state) => state.document.edges)
  const [isUnfolded, setUnfolded] = useState(false)
  // Several unused inputs would push the parameters out of view.
  const wired = new Set(edges.filter(({ target }) => target === operator).map(({ targetPort }) => targetPort))
  const spare = manifest.inputs.slice(1).filter(({ index, required }) => !required && !wired.has(index))
  const canFold = spare.length > 1
  const shown = manifest.inputs.filter((input) => !canFold || isUnfolded || !spare.includes(input))
  return (
    <div className={styles['inputs']} role="group" aria-label={t('panel.inputs')}>
      <div className={styles['heading']}>
        <h3>{t('panel.inputs')}</h3>
        {canFold && (
          <Button
            look="quiet"
            icon={isUnfolded ? ChevronDown : ChevronRight}
            aria-expanded={isUnfolded}
            onPress={() => setUnfolded(!isUnfolded)}
          >
            {t('panel.spareInputs', { total: spare.length })}
          </Button>
        )}
      </div>
      {shown.map(({ index, type, required }) => {
        const port: PortPlace = { operator, side: 'in', index }
        return (
          <div key={index}>
            <span title={type.join(' | ')}>
              {titles.port(port)}
              {required && <b title={t('form.required')}> *</b>}
            </span>
            <InputChoice port={port} isRequired={required} />
          </div>
        )
      })}
    </div>
  )
}

/** Who feeds one input. A press opens all outputs that fit. */
export function InputChoice({
  port,
  isRequired,
}: {
  readonly port: PortPlace
  readonly isRequired: boolean
}) {
  const { t } = useTranslation('editor')
  const editor = useEditor()
  const titles = useTitles()
  const edges = useEditorState((state) => state.document.edges)
  const isOff = useEditorState((state) => state.readOnly !== null || state.fault !== null)
  const feeding = edges.filter(
    ({ target, targetPort }) => target === port.operator && targetPort === port.index,
  )
  const sources = feeding.map(({ source, sourcePort }) =>
    [
      titles.distinct(source),
      sourcePort === null ? '' : titles.port({ operator: source, side: 'out', index: sourcePort }),
    ].join(' · '),
  )
  const isMissing = isRequired && feeding.length === 0
  const shown = sources.join(', ') || t(isMissing ? 'panel.needsEdge' : 'panel.notWired')
  const name = `${titles.operator(port.operator)}, ${titles.port(port)}`
  return (
    <span className={styles['choice']}>
      <button
        type="button"
        className={styles['input']}
        data-empty={feeding.length === 0 || undefined}
        aria-haspopup="dialog"
        data-missing={isMissing || undefined}
        aria-label={`${name}: ${shown}`}
        disabled={isOff}
        onClick={({ currentTarget }) => {
          const { left, bottom } = currentTarget.getBoundingClientRect()
          editor.set({ popup: { kind: 'connect', screen: { x: left, y: bottom + 2 }, end: port } })
        }}
      >
        {shown}
      </button>
      {feeding.length > 0 && (
        <IconButton
          icon={X}
          label={t('panel.cut', { name })}
          isDisabled={isOff}
          onPress={() => editor.change((document) => disconnect(document, feeding))}
        />
      )}
    </span>
  )
}
