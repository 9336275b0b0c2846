import type { ProblemView } from '@celeriac/contracts/http'
import { api } from '../api/client.ts'
import { documentBodyOf, type Editor, type TrialScope } from '../canvas/editor-state.ts'
import { listUnreadProblems } from '../canvas/problems/unread-fields.ts'
import { removeOperators } from '../document/commands/index.ts'
import type { DagDocument } from '../document/document.ts'
import { reachedFrom } from '../document/ports.ts'
import { DocumentSession } from '../document/session.ts'
import type { Declaration } from '../run/start/run-values.ts'
import { startDocumentWorker } from '../workers/document-client.ts'

/** A document that the server accepts, and the part of it to run. */
export interface PreparedTrial {
  readonly scope: TrialScope
  readonly text: string
  readonly document: DagDocument
  readonly declared: readonly Declaration[]
  readonly readsInterval: boolean
}

export interface Blocked {
  readonly obstacle: ProblemView
  readonly problems: readonly ProblemView[]
}

/** Validates the open document. A partial trial is not blocked by unfinished operators that it does not need. */
export async function prepareTrial(editor: Editor, scope: TrialScope): Promise<PreparedTrial | Blocked> {
  const { text, document } = await editor.session.settled()
  const {
    problems,
    parameters = [],
    reads_interval: readsInterval = false,
  } = await api.validateDag(documentBodyOf(editor, text))
  const needed = new Set(
    scope.kind === 'all'
      ? document.operators.keys()
      : [scope.operator, ...reachedFrom(document, scope.operator, 'upstream')],
  )
  const unread = listUnreadProblems(editor.store.getState()).find(
    ({ operator_id: id }) => id === undefined || needed.has(id),
  )
  if (unread !== undefined) return { obstacle: unread, problems }
  const errors = problems.filter(({ severity }) => severity === 'error')
  const [first] = errors
  if (first === undefined) return { scope, text, document, declared: parameters, readsInterval }
  if (scope.kind === 'all') return { obstacle: first, problems }

  const own = errors.find(({ operator_id: id }) => id !== undefined && needed.has(id))
  if (own !== undefined) return { obstacle: own, problems }
  const others = [...document.operators.keys()].filter((id) => !needed.has(id))
  const part = await writeWithout(editor, text, others)
  const verdict = await api.validateDag(documentBodyOf(editor, part))
  return verdict.valid
    ? {
        scope,
        text: part,
        document,
        declared: verdict.parameters ?? [],
        readsInterval: verdict.reads_interval === true,
      }
    : { obstacle: first, problems }
}

/** Edits a copy of the text, so that all other values keep their exact spelling. */
async function writeWithout({ host }: Editor, text: string, ids: readonly string[]): Promise<string> {
  const worker = startDocumentWorker()
  try {
    const copy = new DocumentSession(worker)
    await copy.learn(host.algorithms())
    await copy.open(text)
    copy.run('change', (document) => removeOperators(document, ids), null)
    return (await copy.settled()).text
  } finally {
    worker.close()
  }
}
