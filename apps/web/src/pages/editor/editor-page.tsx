import { useParams } from '@tanstack/react-router'
import { useEffect, useState } from 'react'
import { useTranslation } from 'react-i18next'
import { nameOfCaller } from '../../app/account-menu.tsx'
import { useAlgorithms } from '../../api/algorithms.ts'
import { requests } from '../../api/client.ts'
import { useRead } from '../../api/queries.ts'
import { useSession } from '../../api/session.ts'
import { Loaded } from '../../ui/loaded.tsx'
import { Page } from '../../ui/page.tsx'
import { draftKey, readDraft, type KeptDraft } from '../../canvas/drafts.ts'
import { OpenEditor } from './open-editor.tsx'
import { nothingSaved, savedOf, type Saved } from './saved.ts'

/**
 * `/dags/new` is a document that has no name yet. With its first version it gets an address of its own, and stays open as it
 * is, with its history.
 */
export function EditorPage() {
  const { dag: id } = useParams({ from: '/dags/$dag' })
  const [fresh, setFresh] = useState<{ readonly number: number; readonly id: string | null }>({
    number: 0,
    id: null,
  })
  // The address is still `new` for a moment after the first save: only going elsewhere ends that document.
  const [shownId, setShownId] = useState(id)
  if (id !== shownId) {
    setShownId(id)
    if (id !== fresh.id) setFresh({ number: fresh.number + 1, id: null })
  }
  return id === 'new' || id === fresh.id ? (
    <WithDraft
      key={`new ${fresh.number}`}
      saved={nothingSaved}
      onFirstSave={(given) => setFresh({ ...fresh, id: given })}
    />
  ) : (
    <SavedDag key={id} id={id} />
  )
}

function SavedDag({ id }: { readonly id: string }) {
  const dag = useRead(requests.getDag(id))
  const { t } = useTranslation('editor')
  return (
    <Loaded from={dag}>
      {(loaded) =>
        loaded.source === undefined ? (
          <Page title={t('title')}>…</Page>
        ) : (
          <WithDraft saved={savedOf(loaded)} />
        )
      }
    </Loaded>
  )
}

/** What this person left here earlier comes first. */
function WithDraft({
  saved: newest,
  onFirstSave,
}: {
  readonly saved: Saved
  readonly onFirstSave?: (id: string) => void
}) {
  const caller = useSession().data?.caller
  const algorithms = useAlgorithms()
  // What is saved later by others does not replace what is open.
  const [saved] = useState(newest)
  const [draft, setDraft] = useState<KeptDraft | null | undefined>(undefined)
  // While the session has ended, the open draft still belongs to the person who was signed in.
  const signedIn = caller === null || caller === undefined ? null : nameOfCaller(caller)
  const [user, setUser] = useState(signedIn ?? '')
  if (signedIn !== null && signedIn !== user) setUser(signedIn)
  useEffect(() => {
    void readDraft(draftKey(user, saved.id ?? 'new')).then(setDraft)
  }, [user, saved.id])
  // Ports and forms come from the manifests.
  if (draft === undefined || algorithms.size === 0) return null
  return (
    <OpenEditor
      user={user}
      opened={saved}
      draft={draft}
      newest={newest.version}
      {...(onFirstSave && { onFirstSave })}
    />
  )
}
