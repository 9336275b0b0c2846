import { useMutation, useQueries, useQuery } from '@tanstack/react-query'
import { Link } from '@tanstack/react-router'
import { Download, Trash2 } from 'lucide-react'
import { useState } from 'react'
import { useTranslation } from 'react-i18next'
import { api } from '../../api/client.ts'
import { dropDraft, dropUnchangedDraft, listDrafts, type ListedDraft } from '../../canvas/drafts.ts'
import { applyEdits } from '../../document/text-edits.ts'
import { IconButton } from '../../ui/button.tsx'
import { Dialog } from '../../ui/dialog.tsx'
import { Fault } from '../../ui/fault.tsx'
import { When } from '../../ui/format.tsx'
import { Table } from '../../ui/table.tsx'
import styles from './dags.module.css'

interface DraftListProps {
  readonly user: string
  /** They may have been renamed or published since their drafts were stored. */
  readonly dags: readonly { readonly id: string; readonly name: string; readonly version: number }[]
}

/** The drafts that this browser keeps for the user. The filters of the DAGs hide none of them. */
export function DraftList({ user, dags }: DraftListProps) {
  const { t } = useTranslation(['dags', 'common'])
  const { data: drafts = [], refetch } = useQuery({
    queryKey: ['drafts', user],
    queryFn: () => listDrafts(user),
    staleTime: 0,
    gcTime: 0,
    networkMode: 'always',
  })
  const [asked, ask] = useState<ListedDraft | null>(null)
  const dagOf = ({ address }: ListedDraft) => dags.find(({ id }) => id === address.dag)
  // A tab that is closed just after publishing has no time to delete its draft.
  useQueries({
    queries: drafts.flatMap((draft) => {
      const { key, at, content, address, name, baseVersion } = draft
      const dag = address.dag === 'new' ? dags.find((each) => each.name === name) : dagOf(draft)
      if (dag === undefined || dag.version === baseVersion) return []
      return {
        queryKey: ['published draft', key, at, dag.version],
        async queryFn() {
          const isPublished = (await api.getDag(dag.id)).source === applyEdits(content.text, content.typed)
          if (isPublished) await dropUnchangedDraft(draft).then(() => refetch())
          return isPublished
        },
      }
    }),
  })
  const nameOf = (draft: ListedDraft): string =>
    dagOf(draft)?.name ??
    draft.name ??
    /^name: *(["']?)(.+)\1$/m.exec(draft.content.text)?.[2] ??
    t('drafts.unnamed')
  const download = useMutation({
    networkMode: 'always',
    async mutationFn(draft: ListedDraft) {
      const { downloadDocument } = await import('../dag/download-version.ts')
      await downloadDocument(
        nameOf(draft),
        applyEdits(draft.content.text, draft.content.typed),
        draft.bundles,
      )
    },
  })
  const discard = async ({ key }: ListedDraft): Promise<void> => {
    await dropDraft(key)
    await refetch()
    ask(null)
  }
  if (drafts.length === 0) return null
  return (
    <>
      <div>
        <h2>{t('drafts.title')}</h2>
        <p className="hint">{t('drafts.about')}</p>
      </div>
      <Fault error={download.error} />
      <Table
        label={t('drafts.title')}
        rows={drafts}
        keyOf={({ key }) => key}
        columns={[
          {
            title: t('common:column.name'),
            cell(draft) {
              const { dag, ...search } = draft.address
              return (
                <Link to="/dags/$dag" params={{ dag }} search={search} className={styles['name'] ?? ''}>
                  {nameOf(draft)}
                </Link>
              )
            },
          },
          {
            title: t('drafts.base'),
            cell(draft) {
              const { baseVersion: version } = draft
              const published = dagOf(draft)?.version ?? version
              if (version === 0) return t('drafts.isNew')
              return published === version ? `v${version}` : t('drafts.behind', { version, published })
            },
          },
          { title: t('drafts.edited'), cell: ({ at }) => <When at={at} /> },
          {
            title: <span className="unseen">{t('common:column.actions')}</span>,
            cell: (draft) => (
              <span className={styles['actions']}>
                <IconButton
                  icon={Download}
                  label={t('drafts.download', { name: nameOf(draft) })}
                  onPress={() => download.mutate(draft)}
                />
                <IconButton
                  icon={Trash2}
                  label={t('drafts.discard', { name: nameOf(draft) })}
                  onPress={() => ask(draft)}
                />
              </span>
            ),
          },
        ]}
      />
      <h2>{t('drafts.published')}</h2>
      {asked !== null && (
        <Dialog
          title={t('drafts.discard', { name: nameOf(asked) })}
          onClose={() => ask(null)}
          confirm={{
            children: t('common:action.discard'),
            look: 'danger',
            onPress: () => void discard(asked),
          }}
        >
          <p>{t('drafts.discardMore')}</p>
        </Dialog>
      )}
    </>
  )
}
