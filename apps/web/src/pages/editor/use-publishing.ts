import type { ProblemView, RegisteredDagView } from '@celeriac/contracts/http'
import { useNavigate } from '@tanstack/react-router'
import { useState } from 'react'
import { flushSync } from 'react-dom'
import { refresh } from '../../api/queries.ts'
import type { Search } from '../../app/search.ts'
import { draftKey, type DraftAddress, type KeptDraft } from '../../canvas/drafts.ts'
import { useEditor } from '../../canvas/editor-state.ts'
import type { DagDocument } from '../../document/document.ts'
import type { Saved } from './saved.ts'

/** What the page found when it opened a document. */
export interface Opening {
  /** Whose draft it is. */
  readonly user: string
  readonly address: DraftAddress
  readonly opened: Saved
  /** The address names a version. */
  readonly isPinned: boolean
  /** The published version as last read. Null if there is none. */
  readonly published: Saved | null
  readonly draft: KeptDraft | null
  /** Called when a new document gets its first version, and with it an id. */
  readonly onFirstPublish?: (id: string) => void
}

/** The published version that the draft's changes count from. If another one is published, the two must be merged. */
export interface Base {
  /** 0 if there is none. */
  readonly version: number
  /** Drafts of consoles up to 0.3 lack it. */
  readonly text: string | undefined
}

/** The document as it was when the dialog opened. */
export interface Candidate {
  readonly text: string
  readonly document: DagDocument
}

export interface Publishing {
  /** The text that edits count from: the one that was opened, or last published here. */
  readonly saved: Saved
  readonly base: Base
  readonly setBase: (base: Base) => void
  readonly published: Saved | null
  readonly draftKey: string
  /** All drafts of a DAG share its draft runs. */
  readonly trialsKey: string
  /** Present while the dialog is open. */
  readonly candidate: Candidate | null
  /** The server's warnings about the last publication. */
  readonly warnings: readonly ProblemView[]
  readonly open: () => void
  readonly close: () => void
  readonly finish: (answer: RegisteredDagView, text: string) => Promise<void>
  /** Goes on editing with a text that includes the changes of a newer version. */
  readonly rebase: (newer: Saved, text: string) => Promise<void>
  readonly discard: () => void
}

/** Tracks which version the open document is based on, across publications. */
export function usePublishing({
  user,
  opened,
  address,
  published,
  draft,
  onFirstPublish,
}: Opening): Publishing {
  const editor = useEditor()
  const navigate = useNavigate()
  const [saved, setSaved] = useState(opened)
  const [baseAtOpening] = useState<Base>(published ?? { version: 0, text: '' })
  const [base, setBase] = useState<Base>(
    draft === null || draft.baseVersion === baseAtOpening.version
      ? baseAtOpening
      : { version: draft.baseVersion, text: draft.baseText },
  )
  const [candidate, setCandidate] = useState<Candidate | null>(null)
  const [warnings, setWarnings] = useState<readonly ProblemView[]>([])
  const key = draftKey(user, address.dag === 'new' && saved.id !== null ? { dag: saved.id } : address)
  // A new base starts a new history. Undoing past it would silently take back the changes of others.
  const startFrom = async (text: string): Promise<void> => {
    if (text !== editor.store.getState().typedText) await editor.session.open(text)
  }
  return {
    saved,
    base,
    setBase,
    // The page of a new document reads nothing from the server.
    published: saved.id === opened.id ? published : saved,
    draftKey: key,
    trialsKey: saved.id === null ? key : draftKey(user, { dag: saved.id }),
    candidate,
    warnings,
    open() {
      void editor.session.settled().then(({ text, document }) => setCandidate({ text, document }))
    },
    close() {
      setCandidate(null)
      setWarnings([])
    },
    async finish({ id, name, version, warnings: found }, text) {
      await refresh('dags', 'schedules')
      await startFrom(text)
      // The stored draft is deleted once it equals the saved text. That must happen before the address changes.
      flushSync(() => {
        onFirstPublish?.(id)
        setSaved({ id, name, version, text, data: editor.store.getState().document.data })
        setBase({ version, text })
        setWarnings(found)
      })
      if (id !== saved.id || key !== draftKey(user, { dag: id }))
        await navigate({
          to: '/dags/$dag',
          params: { dag: id },
          search: ((previous: Search) => ({ ...previous, version: undefined, draft: undefined })) as never,
          replace: true,
        })
      setCandidate(null)
    },
    async rebase(newer, text) {
      await refresh('dags')
      await startFrom(text)
      setSaved(newer)
      setBase(newer)
      setCandidate(null)
    },
    discard() {
      void startFrom(saved.text)
      if (saved === opened) setBase(baseAtOpening)
    },
  }
}
