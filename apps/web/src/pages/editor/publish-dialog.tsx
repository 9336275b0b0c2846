import { useMutation, useQuery } from '@tanstack/react-query'
import { useId, useState } from 'react'
import { useTranslation } from 'react-i18next'
import { api, ApiError } from '../../api/client.ts'
import { useEditorState } from '../../canvas/editor-state.ts'
import { useTitles } from '../../canvas/titles.ts'
import { Comparison } from '../../compare/comparison.tsx'
import { Tag } from '../../learn/tag.tsx'
import { problemText } from '../../text/server-text.ts'
import { Dialog } from '../../ui/dialog.tsx'
import { Fault, Note } from '../../ui/fault.tsx'
import { TextField } from '../../ui/fields.tsx'
import { When } from '../../ui/format.tsx'
import { Loaded } from '../../ui/loaded.tsx'
import { Stack } from '../../ui/page.tsx'
import styles from './editor.module.css'
import { listScheduleChanges, loadPublishPlan, type ScheduleChange } from './publish-plan.ts'
import { readTopKey, targetNameOf } from './saved.ts'
import type { Candidate, Publishing } from './use-publishing.ts'

export interface PublishDialogProps {
  readonly publishing: Publishing
  readonly candidate: Candidate
}

const isConflict = (error: unknown): boolean =>
  error instanceof ApiError && error.code === 'CONFLICT_DAG_CHANGED'

/** Shows what a publication changes, in the document and for schedules, and publishes once the user agrees. */
export function PublishDialog({ publishing, candidate }: PublishDialogProps) {
  const { t } = useTranslation('editor')
  const form = useId()
  const { saved, baseVersion, close } = publishing
  const { text, document } = candidate
  const [knownName] = useState(targetNameOf(document.name, saved))
  const [typed, setTyped] = useState('')
  const name = knownName ?? typed.trim()
  const plan = useQuery({
    queryKey: ['publish plan', name],
    queryFn: ({ signal }) => loadPublishPlan(name, signal),
    enabled: name !== '',
    gcTime: 0,
    staleTime: Infinity,
  })
  const current = plan.data?.current ?? null
  const publish = useMutation({
    // The server refuses unless the version that this dialog shows is still the published one.
    mutationFn: async () =>
      publishing.finish(
        await api.registerDag(text, { name, base_version: current?.version ?? 0 }),
        candidate,
      ),
    onError: (error) => isConflict(error) && plan.refetch(),
  })
  const conflict =
    current === null || current.text === text
      ? null
      : current.id !== saved.id
        ? 'taken'
        : current.version === baseVersion
          ? null
          : 'newer'
  // A name that was just typed need not wait for its plan: with version 0, the server replaces nothing.
  const isReady = name !== '' && (plan.isSuccess || knownName === null) && !publish.isPending
  const schedule = readTopKey(document.data, 'schedule')
  return (
    <Dialog
      title={knownName === null ? t('publish.title') : t('publish.named', { name })}
      size="large"
      onClose={close}
      confirm={{
        children: conflict === null ? t('command.publish') : t('publish.over', { version: current?.version }),
        look: conflict === null ? 'main' : 'danger',
        type: 'submit',
        form,
        isDisabled: !isReady,
      }}
    >
      <Stack>
        <form
          id={form}
          onSubmit={(event) => {
            event.preventDefault()
            if (isReady) publish.mutate()
          }}
        >
          {knownName === null ? (
            <TextField
              label={t('dag.name')}
              hint={t('publish.nameMore')}
              value={typed}
              onChange={setTyped}
              autoFocus
            />
          ) : (
            <p>{t('publish.about')}</p>
          )}
        </form>
        {conflict !== null && (
          <Note tone="warn">{t(`publish.${conflict}`, { name, version: current?.version })}</Note>
        )}
        {plan.isSuccess && current === null && saved.name !== null && name !== saved.name && (
          <Note tone="warn">{t('publish.renamed', { name, old: saved.name })}</Note>
        )}
        {publish.error === null ? <Errors /> : !isConflict(publish.error) && <Fault error={publish.error} />}
        {name !== '' && (
          <Loaded from={plan}>
            {(loaded) => (
              <>
                <h3>{t('publish.schedules')}</h3>
                <Schedules changes={listScheduleChanges(name, schedule, loaded)} />
                <h3>
                  {current === null
                    ? t('publish.first')
                    : t('compare.withOpen', { version: current.version })}
                </h3>
                <Comparison before={current?.text ?? ''} after={text} />
              </>
            )}
          </Loaded>
        )}
      </Stack>
    </Dialog>
  )
}

/** The server refuses an invalid document, but not one whose errors show only with data. */
function Errors() {
  const { t } = useTranslation('editor')
  const titles = useTitles()
  const errors = useEditorState((state) => state.problems).filter(({ severity }) => severity === 'error')
  const [first] = errors
  if (first === undefined) return null
  const place = first.operator_id === undefined ? '' : `${titles.operator(first.operator_id)}: `
  return (
    <Note tone="warn">
      {t('publish.errors', { count: errors.length, first: place + problemText(first) })}
    </Note>
  )
}

const tones = { added: 'good', changed: 'warn', removed: 'bad', follows: 'busy', pinned: 'idle' } as const

function Schedules({ changes }: { readonly changes: readonly ScheduleChange[] }) {
  const { t } = useTranslation('editor')
  if (changes.length === 0) return <p className="muted">{t('publish.noSchedules')}</p>
  return (
    <ul className={styles['schedules']} aria-label={t('publish.schedules')}>
      {changes.map(({ name, kind, before, after, version, isPaused, nextDueAt }) => (
        <li key={name}>
          <strong>{name}</strong>
          <Tag tone={tones[kind]}>{t(`publish.schedule.${kind}`, { version })}</Tag>
          {isPaused && kind !== 'removed' && <Tag>{t('publish.paused')}</Tag>}
          <code>{[before, after].filter((each) => each !== undefined).join(' → ')}</code>
          {nextDueAt !== undefined && (
            <span className="muted">
              {t('publish.next')} <When at={nextDueAt} />
            </span>
          )}
        </li>
      ))}
    </ul>
  )
}
