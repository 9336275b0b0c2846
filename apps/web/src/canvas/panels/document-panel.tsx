import type { JsonValue } from '@celeriac/core'
import { useTranslation } from 'react-i18next'
import {
  readKey,
  setAfter,
  setKey,
  setMaxActiveRuns,
  setName,
  setScheduleKey,
  setSection,
} from '../../document/commands/index.ts'
import { AfterField } from '../../forms/after-field.tsx'
import { MetadataFields, OperatorDefaultsFields, StartPausedField } from '../../forms/dag-fields.tsx'
import { DraftForm } from '../../forms/drafts.tsx'
import { FieldFrame } from '../../forms/field-frame.tsx'
import { readScalar, showValue } from '../../forms/param-kind.ts'
import { ParametersField } from '../../forms/parameters-field.tsx'
import { readOrKeep } from '../../forms/read-typed.ts'
import { ScheduleField } from '../../forms/schedule-field.tsx'
import { SchedulingFields } from '../../forms/scheduling-fields.tsx'
import { NotifyField } from '../../forms/section-fields.tsx'
import { TypedInput } from '../../forms/typed-input.tsx'
import { useFaults } from '../../forms/use-faults.ts'
import { useEditor, useEditorState } from '../editor-state.ts'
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
  const fields = {
    given,
    faults,
    onChange: (key: Parameters<typeof readKey>[1], value: JsonValue | undefined) =>
      editor.change((now) => setKey(now, key, value), key),
  }
  const section = (key: 'parameters' | 'notify') => ({
    value: document.data[key],
    faults: faults.get(key),
    onChange: (value: JsonValue | undefined) => editor.change((now) => setSection(now, key, value), key),
  })
  return (
    <section className={styles['panel']} aria-label={t('dag.title')}>
      <header>
        <h2>{t('dag.title')}</h2>
        <p>{t('dag.counts', { operators: document.operators.size, edges: document.edges.length })}</p>
      </header>
      <fieldset disabled={isOff} className={styles['fields']}>
        <DraftForm name="dag">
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
          <MetadataFields {...fields} />
          <ScheduleField faults={faults.get('schedule')} />
          {schedule !== undefined && (
            <StartPausedField
              schedule={schedule}
              onChange={(value) =>
                editor.change((now) => setScheduleKey(now, 'start_paused', value), 'start paused')
              }
            />
          )}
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
          <FieldFrame
            label={t('dag.maxRuns')}
            description={t('dag.maxRunsMore')}
            faults={faults.get('max_active_runs')}
          >
            {(names) => (
              <TypedInput<JsonValue>
                {...names}
                inputMode="numeric"
                value={given('max_active_runs')}
                placeholder={t('settings.noLimit')}
                show={showValue}
                read={(text) => (text.trim() === '' ? undefined : readOrKeep(text, ['integer']))}
                onChange={(value) =>
                  editor.change((now) => setMaxActiveRuns(now, value as number | undefined), 'max runs')
                }
              />
            )}
          </FieldFrame>
          <OperatorDefaultsFields {...fields} />
          <SchedulingFields {...fields} otherwise={t('settings.notSet')} />
          <NotifyField {...section('notify')} />
        </DraftForm>
      </fieldset>
      <p className="hint">{t('dag.hint')}</p>
    </section>
  )
}
