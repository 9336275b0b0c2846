import { useMutation, useQuery } from '@tanstack/react-query'
import { useId, useState } from 'react'
import { useTranslation } from 'react-i18next'
import { api, ApiError } from '../../api/client.ts'
import { useUnreadProblems } from '../../canvas/problems/unread-fields.ts'
import { DocumentComparison } from '../../compare/document-comparison.tsx'
import { Button } from '../../ui/button.tsx'
import { Dialog } from '../../ui/dialog.tsx'
import { Fault, Note } from '../../ui/fault.tsx'
import { Checkbox, TextField } from '../../ui/fields.tsx'
import { Loaded } from '../../ui/loaded.tsx'
import { Stack } from '../../ui/page.tsx'
import styles from './editor.module.css'
import { Conflicts, NewerVersions } from './merge-review.tsx'
import { SourceNote } from './notices.tsx'
import { PublishEffects } from './publish-effects.tsx'
import { loadPublishPlan, loadPublishTarget } from './publish-plan.ts'
import { readTopKey, targetNameOf } from './saved.ts'
import { useMerge } from './use-merge.ts'
import type { Candidate, Publishing } from './use-publishing.ts'

export interface PublishDialogProps {
  readonly publishing: Publishing
  readonly candidate: Candidate
  /** Called before a new DAG is published. */
  readonly onNamed: (name: string) => Promise<void>
}

const isConflict = (error: unknown): boolean =>
  error instanceof ApiError && error.code === 'CONFLICT_DAG_CHANGED'

const once = { gcTime: 0, staleTime: Infinity }
const longestComment = 500
const typingPauseMs = 250

/** Shows what a publication changes, merges it with newer versions, and publishes once the user agrees. */
export function PublishDialog({ publishing, candidate, onNamed }: PublishDialogProps) {
  const { t } = useTranslation('editor')
  const form = useId()
  const { saved, published, base, close } = publishing
  const [knownName] = useState(targetNameOf(candidate.document.name, saved))
  const [typed, setTyped] = useState('')
  const [comment, setComment] = useState('')
  /** The version whose changes the user has agreed to undo. */
  const [undone, setUndone] = useState<number | null>(null)
  const asked = knownName ?? typed.trim()
  const target = useQuery({
    queryKey: ['publish target', asked],
    async queryFn({ signal }) {
      if (knownName === null) await new Promise((resolve) => setTimeout(resolve, typingPauseMs))
      return loadPublishTarget(asked, asked === saved.name ? (published?.id ?? null) : null, signal)
    },
    enabled: asked !== '',
    ...once,
  })
  const current = target.data?.current ?? null
  const name = current?.name ?? asked
  const version = current?.version ?? 0
  const differs = current !== null && current.text !== candidate.text
  const isTaken = differs && current.id !== saved.id
  const newer = differs && !isTaken && version !== base.version ? current : null
  const isMerging = newer !== null && undone !== version
  // The document of a draft run does not say which version it began from, so it cannot be merged.
  const isOutdated = differs && !isTaken && saved.version < 0 && (saved.at ?? '') < (current.at ?? '')
  const isOver = isTaken || isOutdated || (newer !== null && !isMerging)
  const merge = useMerge(base, candidate.text, newer)
  const text = isMerging ? merge.text : candidate.text
  const plan = useQuery({
    queryKey: ['publish plan', name, version, text],
    queryFn: ({ signal }) => loadPublishPlan(name, text ?? '', signal),
    enabled: target.isSuccess && text !== null,
    ...once,
  })
  const publish = useMutation({
    async mutationFn(source: string) {
      if (current === null) await onNamed(name)
      // The server refuses unless the version that this dialog shows is still the published one.
      const query = { name, base_version: version, comment: comment.trim() || undefined }
      await publishing.finish(await api.registerDag(source, query), source)
    },
    onError: (error) => isConflict(error) && target.refetch(),
  })
  const rename = useMutation({
    mutationFn: () => api.renameDag(saved.id ?? '', { name }),
    onSuccess: () => target.refetch(),
  })
  // Without a schedule, a name that was just typed need not wait for its plan: with version 0, the server replaces nothing.
  const isHarmless =
    knownName === null && current === null && readTopKey(candidate.document.data, 'schedule') === undefined
  const unread = useUnreadProblems().map((problem) => ({ ...problem, path: problem.operator_id ?? '' }))
  const isPlanned = unread.length === 0 && (plan.isPending ? isHarmless : plan.data?.outcome != null)
  const isReady = name !== '' && text !== null && isPlanned && !publish.isPending && !rename.isPending
  return (
    <Dialog
      title={knownName === null ? t('publish.title') : t('publish.named', { name })}
      size="large"
      onClose={close}
      actions={
        isMerging && (
          <Button
            isDisabled={text === null || publish.isPending}
            onPress={() => text !== null && void publishing.rebase(newer, text)}
          >
            {t('merge.edit')}
          </Button>
        )
      }
      confirm={{
        children: isOver
          ? t('publish.over', { version })
          : t(isMerging ? 'merge.publish' : 'command.publish'),
        look: isOver ? 'danger' : 'main',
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
            if (isReady) publish.mutate(text)
          }}
        >
          <Stack>
            {knownName === null && (
              <TextField
                label={t('dag.name')}
                hint={t('publish.nameMore')}
                value={typed}
                onChange={setTyped}
                autoFocus
              />
            )}
            <TextField
              label={t('publish.comment')}
              value={comment}
              onChange={(value) => setComment(value.slice(0, longestComment))}
            />
          </Stack>
        </form>
        {isConflict(publish.error) ? (
          <Note tone="warn">{t('publish.overtaken')}</Note>
        ) : (
          <Fault error={publish.error} />
        )}
        {isOutdated && <Note tone="warn">{t('publish.outdated', { version })}</Note>}
        {isTaken && <Note tone="warn">{t('publish.taken', { name, version })}</Note>}
        {newer !== null && (
          <>
            <h3>{t('draft.newer', { version })}</h3>
            {merge.baseText !== undefined && (
              <NewerVersions newer={newer} baseVersion={base.version} baseText={merge.baseText} />
            )}
            <Checkbox
              label={t('merge.undo')}
              isSelected={!isMerging}
              onChange={(isOn) => setUndone(isOn ? version : null)}
            />
            {isMerging && <Conflicts merge={merge} version={version} />}
          </>
        )}
        {target.isSuccess && current === null && saved.name !== null && name !== saved.name && (
          <Note tone="warn">
            {t('publish.renamed', { name, old: saved.name })}{' '}
            <Button isDisabled={rename.isPending} onPress={() => rename.mutate()}>
              {t('publish.rename', { old: saved.name })}
            </Button>
          </Note>
        )}
        <Fault error={rename.error} />
        {rename.isSuccess && <Note tone="good">{t('publish.wasRenamed', { name, old: saved.name })}</Note>}
        {current?.source_file !== undefined && (
          <Note tone="warn">
            <SourceNote dag={current} />
          </Note>
        )}
        {name !== '' && text !== null && (
          <Loaded from={target}>
            {({ schedules }) => (
              <>
                <Loaded from={plan}>
                  {(loaded) => (
                    <PublishEffects
                      plan={unread.length === 0 ? loaded : { problems: unread, outcome: null }}
                      schedules={schedules}
                    />
                  )}
                </Loaded>
                <details className={styles['changes']} open={isOver || newer !== null}>
                  <summary>
                    {current === null ? t('publish.first') : t('compare.withOpen', { version })}
                  </summary>
                  <DocumentComparison before={current?.text ?? ''} after={text} />
                </details>
              </>
            )}
          </Loaded>
        )}
      </Stack>
    </Dialog>
  )
}
