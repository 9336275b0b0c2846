import type { PreviewView, ProblemView } from '@celeriac/contracts/http'
import { api, ApiError } from '../api/client.ts'
import { documentBodyOf, type Editor } from '../canvas/editor-state.ts'
import type { DagDocument } from '../document/document.ts'
import { previewStoreOf, type Previewed, type PreviewStatus } from './preview-state.ts'
import { currentPreview, isSameDocumentWork, isSameWork } from './same-work.ts'

/** A text, and the document that it stands for. */
export interface Draft {
  readonly text: string
  readonly document: DagDocument
}

interface Findings extends Draft {
  readonly problems: readonly ProblemView[]
  readonly status: PreviewStatus
}

export interface Previewer {
  /** The draft is valid. It is previewed unless the last preview holds for it. */
  readonly offer: (draft: Draft) => void
  /** The draft has changed, and is being validated. */
  readonly noteChange: (draft: Draft) => void
  /** The draft will not be previewed. */
  readonly decline: (status: PreviewStatus) => void
  /** The problems of the last preview that still hold for the draft, at their present lines. */
  readonly problemsOf: (draft: Draft) => readonly ProblemView[]
  readonly stop: () => void
}

const dataCodes: ReadonlySet<string> = new Set(['data_error', 'preview_failure', 'dataset_missing'])
/** A worker may come back, so a preview that failed for these reasons is tried again. */
const passingCodes: ReadonlySet<string> = new Set([
  'no_worker',
  'no_answer',
  'busy',
  'python_pending',
  'unreachable',
])
const retryMs = 15_000

/** Runs one preview at a time. When one ends, the latest draft is next. `onFindings` follows each answer. */
export function createPreviewer(editor: Editor, onFindings: () => void): Previewer {
  const store = previewStoreOf(editor)
  const stopping = new AbortController()
  let latest: Draft | null = null
  let findings: Findings | null = null
  let wish: { readonly runsCode: boolean } | null = null
  let isRunning = false
  let retry: ReturnType<typeof setTimeout> | undefined

  const holdsFor = ({ document }: Draft): boolean =>
    findings !== null && wish === null && isSameDocumentWork(findings.document, document)

  async function advance(): Promise<void> {
    const draft = latest
    if (draft === null || stopping.signal.aborted) return
    if (isRunning) return store.setState({ status: { kind: 'pending' } })
    if (findings !== null && holdsFor(draft)) return store.setState({ status: findings.status })
    const code = wish?.runsCode ?? false
    wish = null
    clearTimeout(retry)
    isRunning = true
    store.setState({ status: { kind: 'pending' } })
    findings = await ask(draft, code)
    isRunning = false
    if (stopping.signal.aborted) return
    if (findings.status.kind === 'unchecked' && passingCodes.has(findings.status.code))
      retry = setTimeout(() => store.setState({ request: { runsCode: false } }), retryMs)
    onFindings()
    await advance()
  }

  async function ask(draft: Draft, code: boolean): Promise<Findings> {
    const { values } = store.getState()
    const known = Object.keys(draft.document.data['parameters'] ?? {})
    const given = Object.entries(values).filter(([name]) => known.includes(name))
    const query = {
      ...(code && { code }),
      ...(given.length > 0 && { parameters: Object.fromEntries(given) }),
    }
    try {
      const answer = await api.previewDag(documentBodyOf(editor, draft.text), query, {
        signal: stopping.signal,
      })
      const state = store.getState()
      const previewed =
        state.values === values ? remember(state.previewed, answer, draft.document) : new Map()
      const hasCode = code || answer.operators.some(({ reason }) => reason?.code === 'needs_code')
      store.setState({ previewed, declared: answer.parameters ?? [], hasCode })
      // A step that failed when it was asked for is still wrong, though this preview did not run it.
      const standing = problemsOf(draft).filter(({ operator_id: id = '' }) => {
        const kept = previewed.get(id)
        return kept !== undefined && kept.document !== draft.document
      })
      return {
        ...draft,
        problems: [...answer.problems.filter((problem) => dataCodes.has(problem.code)), ...standing],
        status: answer.unchecked === null ? { kind: 'done' } : { kind: 'unchecked', ...answer.unchecked },
      }
    } catch (error) {
      const isRefused = error instanceof ApiError && error.status >= 400 && error.status < 500
      const reason = isRefused
        ? { code: 'refused', message: error.message }
        : { code: 'unreachable', message: '' }
      return { ...draft, problems: problemsOf(draft), status: { kind: 'unchecked', ...reason } }
    }
  }

  function problemsOf(draft: Draft): readonly ProblemView[] {
    if (findings === null) return []
    const { text, document, problems } = findings
    return problems
      .filter(({ operator_id: id }) => id !== undefined && isSameWork(document, draft.document, [id]))
      .map((problem) => (text === draft.text ? problem : moveProblem(problem, text, draft.text)))
  }

  const unsubscribe = store.subscribe(({ request }, previous) => {
    if (request === previous.request) return
    wish = request
    void advance()
  })

  return {
    offer(draft) {
      latest = draft
      void advance()
    },
    noteChange(draft) {
      // Code is run only for the draft that it was asked for.
      wish &&= { runsCode: false }
      latest = null
      if (!holdsFor(draft)) store.setState({ status: { kind: 'pending' } })
    },
    decline(status) {
      latest = null
      store.setState({ status })
    },
    problemsOf,
    stop() {
      stopping.abort()
      clearTimeout(retry)
      unsubscribe()
    },
  }
}

/** Keeps what an earlier preview with code found for the operators that this one has left out. */
function remember(
  earlier: Previewed,
  { operators, unchecked }: PreviewView,
  document: DagDocument,
): Previewed {
  if (unchecked !== null) return earlier
  return new Map(
    operators.map((view) => {
      const isLeftOut = view.reason?.code === 'needs_code' || view.reason?.code === 'upstream'
      const before = isLeftOut ? currentPreview(earlier, document, view.id) : undefined
      const kept = before !== undefined && before.state !== 'skipped' ? earlier.get(view.id) : undefined
      return [view.id, kept ?? { document, view }]
    }),
  )
}

/** Finds the problem's line in a changed text. Without it there is no place, and so nothing that a fix could damage. */
function moveProblem(problem: ProblemView, before: string, after: string): ProblemView {
  if (problem.line === null) return problem
  const lines = before.split('\n')
  const own = lines[problem.line - 1]
  const equalsIn = (all: readonly string[]): number[] =>
    all.flatMap((line, at) => (line === own ? at + 1 : []))
  const [old, present] = [equalsIn(lines), equalsIn(after.split('\n'))]
  const line = old.length === present.length ? present[old.indexOf(problem.line)] : undefined
  return line === undefined
    ? { ...problem, line: null, column: null, suggestion: null }
    : { ...problem, line }
}
