import type { JsonValue } from '@celeriac/core'
import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { useEditor, useEditorState } from '../canvas/editor-state.ts'
import { readKey, setKey } from '../document/commands/index.ts'
import type { DagDocument } from '../document/document.ts'
import { isEqual, objectIn } from '../document/json.ts'
import { readForm, readTimes, writeForm } from '../pages/schedules/document-schedule.ts'
import { NextTimes } from '../pages/schedules/next-times.tsx'
import { PolicyFields, TimeFields, useTimeKinds } from '../pages/schedules/schedule-fields.tsx'
import type { ScheduleForm } from '../pages/schedules/schedule-form.ts'
import { useFormats } from '../ui/format.tsx'
import { FaultLines, FieldFrame, type FieldFault } from './field-frame.tsx'
import styles from './forms.module.css'

/** The document's schedule, with the controls of the Schedules page. */
export function ScheduleField({ faults = [] }: { readonly faults: readonly FieldFault[] | undefined }) {
  const { t } = useTranslation(['schedules', 'editor'])
  const editor = useEditor()
  const { zone } = useFormats()
  const document = useEditorState((state) => state.document)
  const schedule = readKey(document, 'schedule')
  // Reading normalizes a schedule, which must not change a text while it is being typed.
  const [typed, setTyped] = useState<{ form: ScheduleForm; document: DagDocument } | null>(null)
  const isTyped =
    typed !== null &&
    isEqual(readKey(typed.document, 'schedule'), schedule) &&
    isEqual(readTimes(typed.document), readTimes(document))
  const written = readForm(document, zone)
  const form = isTyped ? { ...typed.form, overlap: written.overlap, catchUp: written.catchUp } : written
  const timeKinds = useTimeKinds(form)
  // Arrow keys pass through "no set times", so a removed schedule comes back with all its settings.
  const [removed, setRemoved] = useState<JsonValue>()
  const hasSources = form.kind === 'after' && typeof (objectIn(schedule)['after'] ?? '') === 'object'
  const set = (change: Partial<ScheduleForm>): void => {
    if (change.kind === 'after') setRemoved(schedule)
    const write = (now: DagDocument): DagDocument =>
      writeForm(schedule === undefined ? setKey(now, 'schedule', removed) : now, form, change)
    setTyped({ form: { ...form, ...change }, document: write(document) })
    editor.change(write, `schedule ${Object.keys(change).join()}`)
  }
  return (
    <>
      <FieldFrame label={t('editor:dag.schedule')} description={t('editor:dag.scheduleMore')}>
        {(names) => (
          <select
            {...names}
            className={styles['input']}
            value={form.kind}
            disabled={hasSources}
            onChange={({ target }) => set({ kind: target.value as ScheduleForm['kind'] })}
          >
            <option value="after">{t(hasSources ? 'onEvents' : 'untimed')}</option>
            {timeKinds.map((kind) => (
              <option key={kind} value={kind}>
                {t(kind)}
              </option>
            ))}
          </select>
        )}
      </FieldFrame>
      <TimeFields form={form} set={set} />
      <FaultLines faults={faults} />
      {faults.every(({ isWarning }) => isWarning) && <NextTimes document={document} />}
      {schedule !== undefined && <PolicyFields form={form} set={set} />}
    </>
  )
}
