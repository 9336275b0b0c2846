import type { ScheduleView } from '@celeriac/contracts/http'
import { useDeferredValue, useState } from 'react'
import { useTranslation } from 'react-i18next'
import { api, requests } from '../../api/client.ts'
import { useChange, usePages, useRead } from '../../api/queries.ts'
import { SourceList } from '../../forms/after-field.tsx'
import { dagRequest } from '../../run/start/run-values.ts'
import { ValueFields } from '../../run/start/value-fields.tsx'
import { Dialog } from '../../ui/dialog.tsx'
import { Checkbox, Select, TextField } from '../../ui/fields.tsx'
import { useFormats } from '../../ui/format.tsx'
import { Stack } from '../../ui/page.tsx'
import { DueTimes } from './due-times.tsx'
import { bodyOf, formOf, newForm, whenOf } from './schedule-form.ts'
import { sourcesOf } from './schedule-times.ts'
import styles from './schedules.module.css'

export interface ScheduleDialogProps {
  /** Null: a new one. */
  readonly schedule: ScheduleView | null
  readonly onClose: () => void
}

const overlaps = ['allow', 'skip', 'queue', 'cancel_previous'] as const
const catchUps = ['none', 'last', 'all'] as const

export function ScheduleDialog({ schedule, onClose }: ScheduleDialogProps) {
  const { t } = useTranslation('schedules')
  const { t: common } = useTranslation()
  const { zone } = useFormats()
  const { items: dags } = usePages(requests.listDags({ limit: 200 }))
  const [form, setForm] = useState(() => (schedule === null ? newForm(zone) : formOf(schedule, zone)))
  const set = (change: Partial<typeof form>): void => setForm({ ...form, ...change })
  const when = useDeferredValue(whenOf(form))
  const target = useRead(dagRequest(form.dag, form.version), { isOff: form.dag === '' })
  const declared = target.isSuccess && !target.isPlaceholderData ? (target.data.parameters ?? []) : undefined
  const save = useChange(
    () =>
      schedule === null
        ? api.createSchedule({ name: form.name, ...bodyOf(form, declared) })
        : api.patchSchedule(schedule.name, bodyOf(form, declared)),
    'schedules',
  )
  const zones = [...new Set([form.timezone, 'UTC', ...Intl.supportedValuesOf('timeZone')])]
  return (
    <Dialog
      title={schedule === null ? t('new') : schedule.name}
      onClose={onClose}
      confirm={{
        children: common('action.save'),
        isDisabled: save.isPending || form.name === '' || form.dag === '',
        onPress: () => save.mutate(undefined, { onSuccess: onClose }),
      }}
    >
      <Stack>
        <div className={styles['two']}>
          <TextField
            label={common('column.name')}
            value={form.name}
            isDisabled={schedule !== null}
            onChange={(name) => set({ name })}
          />
          <Select
            label={t('dag')}
            value={form.dag === '' ? null : form.dag}
            choices={dags.map(({ name }) => ({ value: name, label: name }))}
            onChange={(dag) => dag !== form.dag && set({ dag, version: null, values: {} })}
          />
        </div>
        <div className={styles['two']}>
          <Select
            label={t('kind')}
            value={form.kind}
            choices={[
              { value: 'cron', label: t('cron') },
              { value: 'every', label: t('every') },
              { value: 'after', label: t('onEvents') },
            ]}
            onChange={(kind) => set({ kind })}
          />
          {form.kind === 'cron' && (
            <TextField
              label={t('cronLabel')}
              isMono
              hint={t('cronHint')}
              value={form.cron}
              onChange={(cron) => set({ cron })}
            />
          )}
          {form.kind === 'every' && (
            <TextField
              label={t('everyLabel')}
              isMono
              hint="30s, 15m, 1h30m"
              value={form.every}
              onChange={(every) => set({ every })}
            />
          )}
          {form.kind === 'cron' && (
            <Select
              label={common('preferences.zone')}
              value={form.timezone}
              choices={zones.map((value) => ({ value, label: value }))}
              onChange={(timezone) => set({ timezone })}
            />
          )}
        </div>
        {form.kind === 'after' ? (
          <SourceList sources={form.sources} onChange={(sources) => set({ sources })} />
        ) : (
          <>
            {sourcesOf(when) === null && <DueTimes when={when} />}
            <Checkbox
              label={t('followsPrevious')}
              isSelected={form.followsPrevious}
              onChange={(followsPrevious) => set({ followsPrevious })}
            />
          </>
        )}
        <div className={styles['two']}>
          <Select
            label={t('overlap')}
            value={form.overlap}
            choices={overlaps.map((value) => ({ value, label: t(`overlaps.${value}`) }))}
            onChange={(overlap) => set({ overlap })}
          />
          {form.kind !== 'after' && (
            <Select
              label={t('catchUp')}
              value={form.catchUp}
              choices={catchUps.map((value) => ({ value, label: t(`catchUps.${value}`) }))}
              onChange={(catchUp) => set({ catchUp })}
            />
          )}
        </div>
        <ValueFields
          declared={declared ?? []}
          values={form.values}
          error={save.error}
          onChange={(values) => set({ values })}
        />
      </Stack>
    </Dialog>
  )
}
