import type { JsonValue } from '@celeriac/core'
import { portTypes, type AlgorithmManifest } from '@celeriac/dag'
import { Plus, X } from 'lucide-react'
import { useTranslation } from 'react-i18next'
import { useEditor } from '../canvas/editor-state.ts'
import { setPorts } from '../document/commands/index.ts'
import { freeId } from '../document/commands/operator-ids.ts'
import { FieldFrame, type FieldFault } from '../forms/field-frame.tsx'
import forms from '../forms/forms.module.css'
import { Button, IconButton } from '../ui/button.tsx'
import styles from './steps.module.css'

export interface PortsFieldProps {
  readonly id: string
  readonly side: 'inputs' | 'outputs'
  /** With the ports that the step declares. */
  readonly manifest: AlgorithmManifest
  readonly faults: readonly FieldFault[] | undefined
}

interface Port {
  readonly name: string
  readonly type: string
  readonly required: boolean
}

/** A required table is written as its name alone. */
const writePort = ({ name, type, required }: Port): JsonValue =>
  type === 'Table' && required
    ? name
    : { name, ...(type !== 'Table' && { type }), ...(!required && { required }) }

/** The input or output ports of a Python step. */
export function PortsField({ id, side, manifest, faults }: PortsFieldProps) {
  const { t } = useTranslation('editor')
  const editor = useEditor()
  const ports = manifest[side].map((port): Port => ({
    name: port.name,
    type: String(port.type),
    required: !('required' in port) || port.required,
  }))
  const types = portTypes.filter((type) =>
    ['Table', 'Report', 'Transform', ...(side === 'inputs' ? ['Model'] : [])].includes(type),
  )
  const write = (next: readonly Port[], removed?: number): void =>
    editor.change((now) => setPorts(now, { id, side, ports: next.map(writePort), removed }), `${id} ${side}`)
  const add = (): void => {
    const name = freeId('table', (each) => ports.some((port) => port.name === each))
    write([...ports, { name, type: 'Table', required: true }])
  }
  return (
    <FieldFrame label={t(`step.${side}`)} faults={faults}>
      {({ id: controlId }) => (
        <div className={styles['ports']} id={controlId}>
          {ports.map((port, index) => {
            const change = (part: Partial<Port>): void => write(ports.with(index, { ...port, ...part }))
            const number = { number: index + 1 }
            return (
              <div key={index}>
                <input
                  className={forms['input']}
                  aria-label={t('step.portName', number)}
                  spellCheck={false}
                  value={port.name}
                  onChange={({ target }) => change({ name: target.value })}
                />
                <select
                  className={forms['input']}
                  aria-label={t('step.portType', number)}
                  value={port.type}
                  onChange={({ target }) => change({ type: target.value })}
                >
                  {types.map((type) => (
                    <option key={type}>{type}</option>
                  ))}
                </select>
                {side === 'inputs' && (
                  <label className={forms['switch']} title={t('form.required')}>
                    <input
                      type="checkbox"
                      aria-label={t('step.portRequired', number)}
                      checked={port.required}
                      onChange={({ target }) => change({ required: target.checked })}
                    />
                  </label>
                )}
                <IconButton
                  icon={X}
                  label={t('step.removePort', number)}
                  onPress={() => write(ports.toSpliced(index, 1), index)}
                />
              </div>
            )
          })}
          <Button look="quiet" icon={Plus} onPress={add}>
            {t('step.addPort')}
          </Button>
        </div>
      )}
    </FieldFrame>
  )
}
