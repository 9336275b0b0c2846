import type { RunAnnotationsView } from '@celeriac/contracts/http'
import { useQuery } from '@tanstack/react-query'
import { useId, useState } from 'react'
import { useTranslation } from 'react-i18next'
import { api, requests, type ApiError } from '../../api/client.ts'
import { keyOf, readQuery, useChange } from '../../api/queries.ts'
import { Dialog } from '../../ui/dialog.tsx'
import { Fault } from '../../ui/fault.tsx'
import { TextField } from '../../ui/fields.tsx'
import { useFormats } from '../../ui/format.tsx'
import { Loaded } from '../../ui/loaded.tsx'
import { Stack } from '../../ui/page.tsx'
import { areValidTags, splitTags, TagsField } from './tags-field.tsx'

const longestNote = 5_000

export interface AnnotationsDialogProps {
  readonly runId: string
  readonly onClose: () => void
}

/** Edits the tags and the note of a run. It reads them again, because the list that opens it may be old. */
export function AnnotationsDialog({ runId, onClose }: AnnotationsDialogProps) {
  const { t } = useTranslation('runs')
  const form = useId()
  const request = requests.getRunAnnotations(runId)
  const stored = useQuery<RunAnnotationsView, ApiError>({
    ...readQuery(request),
    queryKey: ['editing', ...keyOf(request)],
    gcTime: 0,
    staleTime: Infinity,
  })
  const [edits, setEdits] = useState<{ readonly tags?: string; readonly note?: string }>({})
  const before = { tags: stored.data?.tags ?? [], note: stored.data?.note?.text ?? '' }
  const { tags = before.tags.join(', '), note = before.note } = edits
  // Only the changes are sent, so what somebody else has added meanwhile stays.
  const save = useChange(
    () =>
      api.annotateRun(runId, {
        add_tags: splitTags(tags).filter((tag) => !before.tags.includes(tag)),
        remove_tags: before.tags.filter((tag) => !splitTags(tags).includes(tag)),
        ...(note !== before.note && { note: note.trim() || null }),
      }),
    'runs',
    'experiments',
  )
  const isTooLong = note.length > longestNote
  const isDisabled = stored.data === undefined || save.isPending || isTooLong || !areValidTags(tags)
  const { instant } = useFormats()
  return (
    <Dialog
      title={t('annotate.title')}
      onClose={onClose}
      confirm={{ children: t('annotate.save'), type: 'submit', form, isDisabled }}
    >
      <Loaded from={stored}>
        {({ note: written }) => (
          <form
            id={form}
            onSubmit={(event) => {
              event.preventDefault()
              if (!isDisabled) save.mutate(undefined, { onSuccess: onClose })
            }}
          >
            <Stack>
              <TagsField autoFocus value={tags} onChange={(text) => setEdits({ ...edits, tags: text })} />
              <TextField
                label={t('annotate.note')}
                lines={5}
                value={note}
                hint={
                  written ? t('annotate.written', { by: written.by, at: instant(written.at) }) : undefined
                }
                fault={isTooLong ? t('annotate.noteFault', { most: longestNote }) : null}
                onChange={(text) => setEdits({ ...edits, note: text })}
              />
              <Fault error={save.error} />
            </Stack>
          </form>
        )}
      </Loaded>
    </Dialog>
  )
}
