import { useQuery } from '@tanstack/react-query'
import { useParams } from '@tanstack/react-router'
import { useEffect, useState } from 'react'
import { useTranslation } from 'react-i18next'
import { useAlgorithms } from '../../api/algorithms.ts'
import { api, requests } from '../../api/client.ts'
import { useSession } from '../../api/session.ts'
import { nameOfCaller } from '../../app/account-menu.tsx'
import { useSearchState } from '../../app/search.ts'
import { readDraft, type KeptDraft } from '../../canvas/drafts.ts'
import { Fault } from '../../ui/fault.tsx'
import { Page } from '../../ui/page.tsx'
import { OpenEditor } from './open-editor.tsx'
import { findListedDag, nothingSaved, savedOf } from './saved.ts'
import { draftKeyOf, type Opening } from './use-publishing.ts'

/**
 * `/dags/new` is a document that has no name yet. With its first version it gets an address of its own, and stays open as it
 * is, with its history.
 */
export function EditorPage() {
  const { dag: id } = useParams({ from: '/dags/$dag' })
  const [version] = useSearchState<string>('version', '')
  const [fresh, setFresh] = useState<{ readonly number: number; readonly id: string | null }>({
    number: 0,
    id: null,
  })
  // The address is still `new` for a moment after the first publication: only going elsewhere ends that document.
  const address = `${id}\n${version}`
  const [shown, setShown] = useState(address)
  if (address !== shown) {
    setShown(address)
    if (id !== fresh.id || version !== '') setFresh({ number: fresh.number + 1, id: null })
  }
  return id === 'new' || id === fresh.id ? (
    <WithDraft
      key={`new ${fresh.number}`}
      opened={nothingSaved}
      published={null}
      isPinned={false}
      onFirstPublish={(given) => setFresh({ ...fresh, id: given })}
    />
  ) : (
    <StoredDag key={address} id={id} version={version} />
  )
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

function StoredDag({ id, version }: { readonly id: string; readonly version: string }) {
  const { t } = useTranslation('editor')
  const { t: common } = useTranslation()
  const { data, error, refetch } = useQuery({
    queryKey: [requests.getDag(id).path, 'editor', version],
    queryFn: ({ signal }) => loadVersions(id, version, signal),
    // The editor keeps the first answer, so that must not come from the cache.
    gcTime: 0,
  })
  if (data !== undefined) return <WithDraft {...data} isPinned={version !== ''} />
  if (error === null) return <p role="status">{common('loading')}</p>
  return (
    <Page title={t('title')}>
      <Fault error={error} onRetry={() => void refetch()} />
    </Page>
  )
}

/** What this person left here earlier comes first. */
function WithDraft(props: Omit<Opening, 'user' | 'draft'>) {
  const caller = useSession().data?.caller
  const algorithms = useAlgorithms()
  // What others publish later does not replace what is open.
  const [opened] = useState(props.opened)
  const [draft, setDraft] = useState<KeptDraft | null | undefined>(undefined)
  // While the session has ended, the open draft still belongs to the person who was signed in.
  const signedIn = caller === null || caller === undefined ? null : nameOfCaller(caller)
  const [user, setUser] = useState(signedIn ?? '')
  if (signedIn !== null && signedIn !== user) setUser(signedIn)
  const key = draftKeyOf(user, opened, props.isPinned)
  useEffect(() => {
    void readDraft(key).then(setDraft)
  }, [key])
  // Ports and forms come from the manifests.
  if (draft === undefined || algorithms.size === 0) return null
  return <OpenEditor {...props} user={user} opened={opened} draft={draft} />
}
