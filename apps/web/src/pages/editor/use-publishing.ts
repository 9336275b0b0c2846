import type { ProblemView, RegisteredDagView } from '@celeriac/contracts/http'
import { useNavigate } from '@tanstack/react-router'
import { useState } from 'react'
import { refresh } from '../../api/queries.ts'
import type { Search } from '../../app/search.ts'
import { draftKey, dropDraft, type KeptDraft } from '../../canvas/drafts.ts'
import { useEditor } from '../../canvas/editor-state.ts'
import type { DagDocument } from '../../document/document.ts'
import type { Saved } from './saved.ts'

/** What the page found when it opened a document. */
export interface Opening {
  /** Whose draft it is. */
  readonly user: string
  readonly opened: Saved
  /** The address names a version. */
  readonly isPinned: boolean
  /** The published version as last read. Null if there is none. */
  readonly published: Saved | null
  readonly draft: KeptDraft | null
  /** Called when a new document gets its first version, and with it an id. */
  readonly onFirstPublish?: (id: string) => void
}

/** Edits of a version that was opened by its number are kept apart, so that they replace no other draft. */
export const draftKeyOf = (user: string, { id, version }: Saved, isPinned: boolean): string =>
  draftKey(user, isPinned ? `${id} v${version}` : (id ?? 'new'))

/** The document as it was when the dialog opened. */
export interface Candidate {
  readonly text: string
  readonly document: DagDocument
}

export interface Publishing {
  /** The text that edits count from: the one that was opened, or last published here. */
  readonly saved: Saved
  /** The published version that the user has seen, or 0. If another one is published, there is a conflict. */
  readonly baseVersion: number
  readonly published: Saved | null
  readonly draftKey: string
  /** Present while the dialog is open. */
  readonly candidate: Candidate | null
  /** The server's warnings about the last publication. */
  readonly warnings: readonly ProblemView[]
  readonly open: () => void
  readonly close: () => void
  readonly finish: (answer: RegisteredDagView, sent: Candidate) => Promise<void>
  readonly discard: () => void
}

/** Tracks which version the open document is based on, across publications. */
export function usePublishing({
  user,
  opened,
  isPinned,
  published,
  draft,
  onFirstPublish,
}: Opening): Publishing {
  const editor = useEditor()
  const navigate = useNavigate()
  const [saved, setSaved] = useState(opened)
  const [versionAtOpening] = useState(published?.version ?? 0)
  const [baseVersion, setBaseVersion] = useState(draft?.baseVersion ?? versionAtOpening)
  const [candidate, setCandidate] = useState<Candidate | null>(null)
  const [warnings, setWarnings] = useState<readonly ProblemView[]>([])
  const key = draftKeyOf(user, isPinned ? opened : saved, isPinned)
  return {
    saved,
    baseVersion,
    // The page of a new document reads nothing from the server.
    published: saved.id === opened.id ? published : saved,
    draftKey: key,
    candidate,
    warnings,
    open() {
      void editor.session.settled().then(({ text, document }) => setCandidate({ text, document }))
    },
    close() {
      setCandidate(null)
      setWarnings([])
    },
    async finish({ id, name, version, warnings: found }, { text, document }) {
      await Promise.all([dropDraft(key), refresh('dags', 'schedules')])
      onFirstPublish?.(id)
      setSaved({ id, name, version, text, data: document.data })
      setBaseVersion(version)
      setWarnings(found)
      if (id !== saved.id || isPinned)
        await navigate({
          to: '/dags/$dag',
          params: { dag: id },
          search: ((previous: Search) => ({ ...previous, version: undefined })) as never,
          replace: true,
        })
      setCandidate(null)
    },
    discard() {
      editor.type(saved.text)
      if (saved === opened) setBaseVersion(versionAtOpening)
    },
  }
}
