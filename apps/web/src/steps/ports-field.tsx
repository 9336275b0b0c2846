import { isMapping, type JsonObject, type JsonValue } from '@celeriac/core'
import { defaultPortPath, portTypes, tableContainers, type AlgorithmManifest } from '@celeriac/dag'
import { Plus, X } from 'lucide-react'
import { useTranslation } from 'react-i18next'
import { useEditor } from '../canvas/editor-state.ts'
import { setPorts } from '../document/commands/index.ts'
import { freeId } from '../document/commands/operator-ids.ts'
import { textIn } from '../document/json.ts'
import { FieldFrame, type FieldFault } from '../forms/field-frame.tsx'
import forms from '../forms/forms.module.css'
import { Button, IconButton } from '../ui/button.tsx'
import styles from './steps.module.css'

export interface PortsFieldProps {
  readonly id: string
  readonly side: 'inputs' | 'outputs'
  /** With the ports that the step declares. */
  readonly manifest: AlgorithmManifest
  /** The ports as the document has them. */
  readonly written: JsonValue | undefined
  readonly isScript: boolean
  readonly faults: readonly FieldFault[] | undefined
}

interface Port {
  readonly name: string
  /** With the `as` of a table, if it has one: `Table: numpy`. */
  readonly type: string
  readonly required: boolean
  /** Its other keys, such as `path`. */
  readonly rest: JsonObject
}

const outputTypes = portTypes.filter((type) => type !== 'Deployment')
const inputTypes = [...outputTypes, ...tableContainers.slice(1).map((each) => `Table: ${each}`)]

/** A required table is written as its name alone. */
function writePort({ name, type: chosen, required, rest }: Port): JsonValue {
  const [type = chosen, as] = chosen.split(': ')
  const keys = {
    ...(type !== 'Table' && { type }),
    ...(as !== undefined && { as }),
    ...(!required && { required }),
    ...rest,
  }
  return Object.keys(keys).length === 0 ? name : { name, ...keys }
}

/** The input or output ports of a Python step. */
export function PortsField({ id, side, manifest, written, isScript, faults }: PortsFieldProps) {
  const { t } = useTranslation('editor')
  const editor = useEditor()
  const declared: readonly JsonValue[] = Array.isArray(written) ? written : []
  const ports = manifest[side].map((port, index): Port => {
    const keys = declared[index]
    const {
      name: _name,
      type: _type,
      required: _required,
      as,
      ...rest
    }: JsonObject = isMapping(keys) ? keys : {}
    return {
      name: port.name,
      type: String(port.type) + (typeof as === 'string' && as !== 'pandas' ? `: ${as}` : ''),
      required: !('required' in port) || port.required,
      rest,
    }
  })
  const types = side === 'inputs' ? inputTypes : outputTypes
  const write = (next: readonly Port[], removed?: number): void =>
    editor.change((now) => setPorts(now, { id, side, ports: next.map(writePort), removed }), `${id} ${side}`)
  const add = (): void => {
    const name = freeId('table', (each) => ports.some((port) => port.name === each))
    write([...ports, { name, type: 'Table', required: true, rest: {} }])
  }
  return (
    <FieldFrame label={t(`step.${side}`)} faults={faults}>
      {({ id: controlId }) => (
        <div className={styles['ports']} id={controlId}>
          {ports.map((port, index) => {
            const change = (part: Partial<Port>): void => write(ports.with(index, { ...port, ...part }))
            const number = { number: index + 1 }
            const { path, ...others } = port.rest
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
                {(isScript || path !== undefined) && (
                  <input
                    className={`${forms['input']} ${styles['path']}`}
                    aria-label={t('step.portPath', number)}
                    spellCheck={false}
                    placeholder={defaultPortPath(side, port.name, port.type)}
                    value={textIn(path) ?? ''}
                    onChange={({ target }) =>
                      change({ rest: target.value === '' ? others : { ...others, path: target.value } })
                    }
                  />
                )}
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
