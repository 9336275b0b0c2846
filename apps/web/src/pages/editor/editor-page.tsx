import { useQuery } from '@tanstack/react-query'
import { useNavigate, useParams, useSearch } from '@tanstack/react-router'
import { useEffect, useState, type ReactNode } from 'react'
import { useTranslation } from 'react-i18next'
import { useAlgorithms } from '../../api/algorithms.ts'
import { api, ApiError, requests } from '../../api/client.ts'
import { useSession } from '../../api/session.ts'
import { nameOfCaller } from '../../app/account-menu.tsx'
import type { Search } from '../../app/search.ts'
import { createDraftId, draftKey, readDraft, type DraftAddress, type KeptDraft } from '../../canvas/drafts.ts'
import { Fault } from '../../ui/fault.tsx'
import { Page } from '../../ui/page.tsx'
import { OpenEditor } from './open-editor.tsx'
import { findListedDag, nothingSaved, savedOf } from './saved.ts'
import type { Opening } from './use-publishing.ts'

/**
 * `/dags/new?draft=ID` is a document that was never published. With its first version it gets the DAG's address, and stays
 * open as it is, with its history.
 */
export function EditorPage() {
  const { dag: id } = useParams({ from: '/dags/$dag' })
  const { version = '', draft = '' } = useSearch({ from: '/dags/$dag' })
  const [fresh, setFresh] = useState<{ readonly draft: string; readonly id: string } | null>(null)
  // The address is still `new` for a moment after the first publication: only going elsewhere ends that document.
  const address = [id, version, draft].join('\n')
  const [shown, setShown] = useState(address)
  if (address !== shown) {
    setShown(address)
    if (id !== fresh?.id || version + draft !== '') setFresh(null)
  }
  if (id !== 'new' && id !== fresh?.id)
    return <StoredDag key={address} dag={id} version={version} draft={draft} />
  const own = fresh?.draft ?? draft
  if (own === '') return <NewDraft />
  return (
    <WithUser
      key={own}
      {...unpublished}
      address={{ dag: 'new', draft: own }}
      onFirstPublish={(given) => setFresh({ draft: own, id: given })}
    />
  )
}

const unpublished = { opened: nothingSaved, published: null, isPinned: false }

function NewDraft() {
  const navigate = useNavigate()
  useEffect(() => {
    void navigate({
      to: '.',
      replace: true,
      search: ((previous: Search) => ({ ...previous, draft: createDraftId() })) as never,
    })
  }, [navigate])
  return null
}

async function loadVersions(id: string, version: string, signal: AbortSignal) {
  if (version === '') {
    const published = savedOf(await api.getDag(id, { signal }))
    return { opened: published, published }
  }
  const dag = await api.getDagVersion(id, Number(version), { signal })
  const isPublished = (await findListedDag(dag.name, signal)) !== null
  return {
    opened: savedOf(dag),
    published: isPublished ? savedOf(await api.getDag(dag.id, { signal })) : null,
  }
}

function StoredDag(address: Required<DraftAddress>) {
  const { dag: id, version } = address
  const { t } = useTranslation('editor')
  const { t: common } = useTranslation()
  const [isGone, setGone] = useState(false)
  const { data, error, refetch } = useQuery({
    queryKey: [requests.getDag(id).path, 'editor', version],
    queryFn: ({ signal }) => loadVersions(id, version, signal),
    // The editor keeps the first answer, so that must not come from the cache.
    gcTime: 0,
  })
  if (data !== undefined)
    return (
      <WithUser {...data} address={{ ...address, dag: data.opened.id ?? id }} isPinned={version !== ''} />
    )
  // A query without data forgets its error while it asks again.
  if (!isGone && error instanceof ApiError && error.status === 404) setGone(true)
  const fault =
    error === null ? (
      <p role="status">{common('loading')}</p>
    ) : (
      <Page title={t('title')}>
        <Fault error={error} onRetry={() => void refetch()} />
      </Page>
    )
  // The draft of a deleted DAG or version opens as a new document.
  return isGone ? <WithUser key="gone" {...unpublished} address={address} withoutDraft={fault} /> : fault
}

type WithUserProps = Omit<Opening, 'user' | 'draft'> & { readonly withoutDraft?: ReactNode }

/** While the session has ended, the open draft still belongs to the person who was signed in. The next one gets their own. */
function WithUser(props: WithUserProps) {
  const caller = useSession().data?.caller
  const signedIn = caller === null || caller === undefined ? null : nameOfCaller(caller)
  const [user, setUser] = useState(signedIn ?? '')
  if (signedIn !== null && signedIn !== user) setUser(signedIn)
  return <WithDraft key={user} {...props} user={user} />
}

/** Uploads the draft's edited files again, in case retention has deleted them. Validation reports any that stay missing. */
async function restoreDraft(key: string): Promise<KeptDraft | null> {
  const draft = await readDraft(key)
  await Promise.allSettled(Object.values(draft?.bundles ?? {}).map((files) => api.uploadBundle({ files })))
  return draft
}

/** This person's stored draft takes precedence. */
function WithDraft({ withoutDraft, ...props }: WithUserProps & Pick<Opening, 'user'>) {
  const algorithms = useAlgorithms()
  // What others publish later does not replace what is open.
  const [opened] = useState(props.opened)
  const [draft, setDraft] = useState<KeptDraft | null | undefined>(undefined)
  const key = draftKey(props.user, props.address)
  useEffect(() => {
    void restoreDraft(key).then(setDraft)
  }, [key])
  if (draft === null && withoutDraft !== undefined) return withoutDraft
  // Ports and forms come from the manifests.
  if (draft === undefined || algorithms.size === 0) return null
  return <OpenEditor {...props} opened={opened} draft={draft} />
}
