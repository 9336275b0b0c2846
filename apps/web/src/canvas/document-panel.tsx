import type { JsonObject, JsonValue } from '@celeriac/core'
import { useTranslation } from 'react-i18next'
import {
  keepRunReferences,
  readKey,
  setAfter,
  setKey,
  setMaxActiveRuns,
  setName,
  setSchedule,
  setSection,
} from '../document/commands/index.ts'
import { AfterField } from '../forms/after-field.tsx'
import { DraftScope } from '../forms/drafts.tsx'
import { FieldFrame } from '../forms/field-frame.tsx'
import { readScalar, showValue } from '../forms/param-kind.ts'
import { ParametersField } from '../forms/parameters-field.tsx'
import { readJson, readTyped } from '../forms/read-typed.ts'
import { SchedulingFields } from '../forms/scheduling-fields.tsx'
import { NotifyField } from '../forms/section-fields.tsx'
import { TypedInput } from '../forms/typed-input.tsx'
import { useFaults } from '../forms/use-faults.ts'
import { useEditor, useEditorState } from './editor-state.ts'
import styles from './operator-panel.module.css'

export interface DocumentPanelProps {
  /** Of the DAG, where the document itself has none. */
  readonly name: string | null
}

/** What concerns the DAG as a whole. Shown while no operator is chosen. */
export function DocumentPanel({ name }: DocumentPanelProps) {
  const { t } = useTranslation('editor')
  const editor = useEditor()
  const document = useEditorState((state) => state.document)
  const isOff = useEditorState((state) => state.readOnly !== null || state.fault !== null)
  const given = (key: Parameters<typeof readKey>[1]): JsonValue | undefined => readKey(document, key)
  const schedule = given('schedule')
  const faults = useFaults(null)
  const section = (key: 'parameters' | 'notify') => ({
    value: document.data[key],
    faults: faults.get(key),
    onChange: (value: JsonValue | undefined) =>
      editor.change((now) => keepRunReferences(now, setSection(now, key, value)), key),
  })
  return (
    <section className={styles['panel']} aria-label={t('dag.title')}>
      <header>
        <h2>{t('dag.title')}</h2>
        <p>{t('dag.counts', { operators: document.operators.size, edges: document.edges.length })}</p>
      </header>
      <fieldset disabled={isOff} className={styles['fields']}>
        <DraftScope name="dag" isRoot>
          <FieldFrame label={t('dag.name')} description={t('dag.nameMore')}>
            {(names) => (
              <TypedInput<string>
                {...names}
                value={document.name ?? undefined}
                placeholder={name ?? t('dag.unnamed')}
                show={String}
                fault=""
                read={(text) => (text.trim() === '' ? undefined : text)}
                onChange={(value) => editor.change((now) => setName(now, value), 'name')}
              />
            )}
          </FieldFrame>
          <FieldFrame
            label={t('dag.schedule')}
            description={t('dag.scheduleMore')}
            faults={faults.get('schedule')}
          >
            {(names) => (
              <TypedInput<JsonValue>
                {...names}
                value={schedule}
                placeholder={t('panel.noSchedule')}
                show={showValue}
                read={(text) => {
                  if (text.trim() === '') return undefined
                  return text.trim().startsWith('{') ? readJson(text) : text
                }}
                onChange={(value) =>
                  editor.change(
                    (now) => setSchedule(now, value as string | JsonObject | undefined),
                    'schedule',
                  )
                }
              />
            )}
          </FieldFrame>
          <AfterField
            schedule={schedule}
            onChange={(after) => editor.change((now) => setAfter(now, after), 'after')}
          />
          <ParametersField {...section('parameters')} />
          <FieldFrame
            label={t('dag.timeout')}
            description={t('dag.timeoutMore')}
            faults={faults.get('timeout')}
          >
            {(names) => (
              <TypedInput<JsonValue>
                {...names}
                value={given('timeout')}
                placeholder={t('settings.noLimit')}
                show={showValue}
                fault=""
                read={(text) => (text.trim() === '' ? undefined : readScalar(text, ['number']))}
                onChange={(value) => editor.change((now) => setKey(now, 'timeout', value), 'timeout')}
              />
            )}
          </FieldFrame>
          <FieldFrame label={t('dag.maxRuns')} description={t('dag.maxRunsMore')}>
            {(names) => (
              <TypedInput<JsonValue>
                {...names}
                inputMode="numeric"
                value={given('max_active_runs')}
                placeholder={t('settings.noLimit')}
                show={showValue}
                fault={t('form.notANumber')}
                read={(text) =>
                  text.trim() === ''
                    ? undefined
                    : /^[1-9]\d*$/.test(text.trim())
                      ? readTyped(text, ['integer'])
                      : null
                }
                onChange={(value) =>
                  editor.change((now) => setMaxActiveRuns(now, value as number | undefined), 'max runs')
                }
              />
            )}
          </FieldFrame>
          <SchedulingFields
            given={given}
            faults={faults}
            otherwise={t('settings.notSet')}
            onChange={(key, value) => editor.change((now) => setKey(now, key, value), key)}
          />
          <NotifyField {...section('notify')} />
        </DraftScope>
      </fieldset>
      <p className="hint">{t('dag.hint')}</p>
    </section>
  )
}
