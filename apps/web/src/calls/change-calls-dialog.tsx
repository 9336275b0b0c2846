import type { TaskCallOutcomeView } from '@celeriac/contracts/http'
import { keepPreviousData, useMutation, useQuery } from '@tanstack/react-query'
import { useRef, useState } from 'react'
import { useTranslation } from 'react-i18next'
import { refresh } from '../api/queries.ts'
import { Progress } from '../ui/progress.tsx'
import { Button } from '../ui/button.tsx'
import { Dialog } from '../ui/dialog.tsx'
import { Fault, Note } from '../ui/fault.tsx'
import { Checkbox } from '../ui/fields.tsx'
import { useFormats } from '../ui/format.tsx'
import { Stack } from '../ui/page.tsx'
import { isChanged, previewChange, startChange, type CallChange, type ChangeOptions } from './change-calls.ts'
import {
  countHandled,
  groupOutcomes,
  OutcomeGroups,
  RetryWarnings,
  RevokeWarning,
} from './outcome-groups.tsx'
import { StopChange, useCallChanges } from './recent-changes.tsx'
import { QueueField } from './suggest-field.tsx'

export interface ChangeCallsProps {
  readonly change: CallChange
  readonly onClose: (hasChanged: boolean) => void
}

const doubleClickMs = 400
const noOptions: ChangeOptions = { fromRepr: false, detach: false, queue: '', terminate: false }

/** Counts and checks the calls with a dry run, asks, and then reports what happened to them. */
export function ChangeCallsDialog({ change, onClose }: ChangeCallsProps) {
  const { t } = useTranslation(['tasks', 'common'])
  const { number } = useFormats()
  const { action } = change
  const [options, setOptions] = useState(noOptions)
  const changes = useCallChanges()

  // The queue and `terminate` hardly affect the count, so typing does not repeat the dry run.
  const checked = { ...options, terminate: false, queue: options.queue.trim() && 'any' }
  const preview = useQuery({
    queryKey: ['task-change-preview', change, checked],
    queryFn: () => previewChange(change, checked),
    placeholderData: keepPreviousData,
    staleTime: Infinity,
    gcTime: 0,
  })
  const items = preview.data?.items ?? []
  const matched = preview.data?.matched ?? 0
  const coversUnrecorded = preview.data?.covers_unrecorded === true
  const isPartlyChecked = matched > items.length
  const count = isPartlyChecked ? matched : items.filter(isChanged).length

  // The mutation's state may arrive too late for the second half of a double click.
  const isSent = useRef(false)
  const work = useMutation({
    mutationFn() {
      // Calls that change after the count are left out, because the user has not agreed to them.
      const until = preview.data?.until ?? undefined
      const agreed = 'filter' in change ? { action, filter: { ...change.filter, until } } : change
      return startChange(agreed, options)
    },
    onSettled: () => refresh('task-calls', 'task-changes', 'tasks'),
  })

  const title = t(`${action}.title`)
  if (!work.isIdle) {
    const leave = (): void => {
      // The second click of a double click on the confirm button lands here.
      if (work.isPending || Date.now() - work.submittedAt < doubleClickMs) return
      onClose(true)
    }
    const firstPages = work.data?.pages.flatMap((page) => page.items) ?? []
    const continuedId = work.data?.pages.find((page) => page.next_cursor !== null)?.change_id
    const continued = changes.data?.items.find(({ id }) => id === continuedId)
    const groups = continued?.groups ?? groupOutcomes(firstPages)
    const done = countHandled(groups)
    const state = continued?.state ?? (work.isPending || continuedId !== undefined ? 'running' : 'finished')
    const isCutShort = work.data?.error !== undefined || state === 'stopped' || state === 'interrupted'
    return (
      <Dialog
        title={title}
        onClose={leave}
        actions={
          <>
            {continued && <StopChange change={continued} />}
            <Button onPress={leave}>{t(state === 'running' ? 'change.leave' : 'change.done')}</Button>
          </>
        }
      >
        <Stack>
          {state === 'running' && <Progress label={title} share={Math.min(1, done / matched)} />}
          <Note tone={isCutShort ? 'warn' : 'idle'}>
            {t(isCutShort ? 'change.cutShort' : 'change.handled', {
              done: number(done),
              total: number(matched),
            })}{' '}
            {continued?.error}
          </Note>
          <OutcomeGroups groups={groups} isPreview={false} />
          <RevokeWarning items={firstPages} />
          <Fault error={work.data?.error ?? changes.error} />
        </Stack>
      </Dialog>
    )
  }
  return (
    <Dialog
      title={title}
      onClose={() => onClose(false)}
      confirm={{
        children: t(`${action}.${isPartlyChecked ? 'upTo' : 'confirm'}`, { count, number: number(count) }),
        look: action === 'revoke' ? 'danger' : 'main',
        isDisabled: (count === 0 && !coversUnrecorded) || preview.isFetching,
        onPress() {
          if (!isSent.current) work.mutate()
          isSent.current = true
        },
      }}
    >
      <Stack>
        {preview.isPending && <p role="status">{t('change.counting')}</p>}
        {preview.data !== undefined && 'filter' in change && (
          <p role="status">
            <strong>{t(`${action}.matched`, { count: matched, number: number(matched) })}</strong>{' '}
            {isPartlyChecked && t('change.partlyChecked', { number: number(items.length) })}{' '}
            {coversUnrecorded && t('revoke.unrecorded')}
          </p>
        )}
        <p>{t(`${action}.meaning`)}</p>
        <OutcomeGroups groups={groupOutcomes(items)} isPreview />
        <RetryWarnings items={items} />
        <RevokeWarning items={items} />
        {action === 'retry' ? (
          <RetryOptions
            items={items}
            isPartlyChecked={isPartlyChecked}
            options={options}
            onChange={setOptions}
          />
        ) : (
          <Checkbox
            label={t('revoke.terminate')}
            isSelected={options.terminate}
            onChange={(terminate) => setOptions({ ...options, terminate })}
          />
        )}
        <Fault error={preview.error} onRetry={() => void preview.refetch()} />
      </Stack>
    </Dialog>
  )
}

interface RetryOptionsProps {
  readonly items: readonly TaskCallOutcomeView[]
  readonly isPartlyChecked: boolean
  readonly options: ChangeOptions
  readonly onChange: (options: ChangeOptions) => void
}

/** Offers an option only where it can lift a refusal. */
function RetryOptions({ items, isPartlyChecked, options, onChange }: RetryOptionsProps) {
  const { t } = useTranslation('tasks')
  // An option stays visible after it has lifted its refusal.
  const [reasons, setReasons] = useState<ReadonlySet<string | null>>(new Set())
  if (items.some(({ reason }) => !reasons.has(reason)))
    setReasons(new Set([...reasons, ...items.map(({ reason }) => reason)]))
  const mayHelp = (...some: string[]): boolean => isPartlyChecked || some.some((each) => reasons.has(each))
  return (
    <>
      {mayHelp('repr_only') && (
        <Checkbox
          label={t('retry.fromRepr')}
          isSelected={options.fromRepr}
          onChange={(fromRepr) => onChange({ ...options, fromRepr })}
        />
      )}
      {mayHelp('chord_member', 'part_of_run') && (
        <Checkbox
          label={t('retry.detach')}
          isSelected={options.detach}
          onChange={(detach) => onChange({ ...options, detach })}
        />
      )}
      {items.length > 0 && (
        <QueueField
          label={t('retry.toQueue')}
          hint={t('retry.toQueueHint')}
          value={options.queue}
          onChange={(queue) => onChange({ ...options, queue })}
        />
      )}
    </>
  )
}
