import {
  approvalPageSchema,
  approvalsQuerySchema,
  decisionBodySchema,
  decisionSchema,
  itemPageSchema,
  itemsQuerySchema,
  operatorTaskSchema,
  type ApprovalView,
  type DecisionView,
} from '@celeriac/contracts'
import { AppError, shownContext, type OpenApproval, type RunOutline } from '@celeriac/core'
import { isoOf, isoOrNull } from '@celeriac/runtime'
import { jsonBody } from '@celeriac/runtime/http'
import {
  requestDecision,
  resolveValues,
  runNotFound,
  taskViews,
  type ChangeRunDeps,
} from '@celeriac/workflows'
import { nameOf } from '../http/caller.ts'
import { given, pageView } from '../http/page-view.ts'
import { operatorParams } from '../http/path-params.ts'
import { defineRoute, type Route } from '../http/route.ts'
import { findOperatorTask, maySeeSensitive } from './operator-task.ts'

const exampleRunId = '01a1fc1c-c625-74b9-83de-9685714d747d'
const exampleSince = '2026-11-21T02:50:01.210Z'
const exampleDeadline = '2026-11-24T02:50:01.210Z'
const exampleSubject = { run_id: exampleRunId, operator_id: 'sign_off', attempt: 1 }
const exampleApproval = {
  ...exampleSubject,
  dag_name: 'first',
  message: 'AUC is 0.91',
  role: 'admin',
  since: exampleSince,
  deadline_at: exampleDeadline,
}

export const operatorRoutes: readonly Route<ChangeRunDeps>[] = [
  defineRoute('GET /api/v1/runs/{id}/operators/{operator}', {
    operationId: 'getOperator',
    reads: 'run',
    summary: 'One operator task or item of a run, with all its values.',
    access: 'viewer',
    params: operatorParams,
    answers: { 200: { description: 'The operator task', schema: operatorTaskSchema } },
    errors: ['NOT_FOUND_RUN', 'NOT_FOUND_OPERATOR'],
    examples: {
      OperatorWait: {
        kind: 'approval',
        since: exampleSince,
        until: null,
        next_poll_at: null,
        polls: 0,
        note: exampleApproval.message,
        deadline_at: exampleDeadline,
        role: 'admin',
      },
    },
    async handle({ params, caller }, deps) {
      const isAdmin = maySeeSensitive(caller)
      const { task } = await findOperatorTask(params, deps)
      const [run, attempts] = await Promise.all([
        readOutline(params.id, deps),
        deps.store.listTaskAttempts({ runId: params.id, ordinals: [task.ordinal] }),
      ])
      // The outline's own task is of the same moment as its item counts.
      const [view] = taskViews(run, [run.tasks[task.ordinal] ?? task], attempts, Infinity, isAdmin)
      return { status: 200, body: { ...view, resolved: resolveValues(run, task, isAdmin) } }
    },
  }),
  defineRoute('GET /api/v1/runs/{id}/operators/{operator}/items', {
    operationId: 'listItems',
    reads: 'run',
    summary: 'Lists the items of a `for_each` operator, in the order of its list.',
    description: 'The list is empty until the operator has read it, and for an operator without `for_each`.',
    access: 'viewer',
    params: operatorParams,
    query: itemsQuerySchema,
    answers: { 200: { description: 'A page of items', schema: itemPageSchema } },
    errors: ['NOT_FOUND_RUN', 'NOT_FOUND_OPERATOR'],
    async handle({ params, query: { state: states, ...query } }, deps) {
      const { id: runId } = params
      const { operator } = await findOperatorTask(params, deps)
      const page = await deps.store.listItemTasks(given({ runId, of: operator.ordinal, states, ...query }))
      const [run, attempts] = await Promise.all([
        readOutline(runId, deps),
        deps.store.listTaskAttempts({ runId, ordinals: page.items.map(({ ordinal }) => ordinal) }),
      ])
      return { status: 200, body: { items: taskViews(run, page.items, attempts), next_cursor: page.cursor } }
    },
  }),
  decisionRoute(
    'approve',
    'approved',
    'Approves an operator that waits for a decision, so that its run goes on.',
  ),
  decisionRoute('reject', 'rejected', 'Rejects an operator that waits for a decision, so that it fails.'),
  defineRoute('GET /api/v1/approvals', {
    operationId: 'listApprovals',
    reads: 'filtered',
    summary: 'Lists the operators of all runs that wait for a decision, oldest first.',
    access: 'viewer',
    showsOwner: ({ dag_name: name }) => ['dag', name],
    query: approvalsQuerySchema,
    answers: { 200: { description: 'A page of approvals', schema: approvalPageSchema } },
    examples: { Approval: exampleApproval, ApprovalPage: { items: [exampleApproval], next_cursor: null } },
    async handle({ query: { run_id: runId, ...query } }, { store }) {
      const page = await store.listOpenApprovals(given({ runId, ...query }))
      return { status: 200, body: pageView(page, approvalView) }
    },
  }),
]

function decisionRoute(
  verb: 'approve' | 'reject',
  decision: DecisionView['decision'],
  summary: string,
): Route<ChangeRunDeps> {
  return defineRoute(`POST /api/v1/runs/{id}/operators/{operator}/${verb}`, {
    operationId: `${verb}Operator`,
    reads: 'run',
    summary,
    description:
      'You also need the role that the operator names. The first decision wins; later ones get 409.',
    access: 'editor',
    ownership: 'in_handler',
    audit: {
      action: `run.${verb}`,
      text: verb === 'approve' ? 'an approval was granted' : 'an approval was rejected',
      target: ({ id }) => id,
      details: (answer) => {
        const { operator_id, attempt, comment, is_applied } = answer as DecisionView
        return { operator_id, attempt, comment, is_applied }
      },
    },
    params: operatorParams,
    body: jsonBody(decisionBodySchema, { optional: true }),
    answers: {
      200: { description: 'The decision has taken effect', schema: decisionSchema },
      202: {
        description: 'The decision is queued; the engine has not taken it up yet',
        schema: decisionSchema,
      },
    },
    errors: ['NOT_FOUND_RUN', 'NOT_FOUND_OPERATOR', 'CONFLICT_OPERATOR_STATE', 'BROKER_UNAVAILABLE'],
    examples: {
      DecisionBody: { comment: 'better than the champion', attempt: 1 },
      Decision: {
        ...exampleSubject,
        decision: 'approved',
        by: 'ada',
        comment: 'better than the champion',
        is_applied: true,
      },
    },
    async handle({ params, body: { attempt, comment = null }, caller }, deps) {
      if (caller === null) throw new AppError('AUTH_TOKEN_MISSING', 'a decision needs a token')
      const found = await findOperatorTask(params, deps)
      const request = { ...found, runId: params.id, attempt, decision, comment }
      const body = await requestDecision({ ...request, by: nameOf(caller), grant: caller }, deps)
      return { status: body.is_applied ? 200 : 202, body }
    },
  })
}

async function readOutline(runId: string, { store }: ChangeRunDeps): Promise<RunOutline> {
  const run = await store.findRunOutline(runId)
  if (run === null) throw runNotFound(runId)
  return run
}

const approvalView = ({ context, parent, ...approval }: OpenApproval): ApprovalView => ({
  run_id: approval.runId,
  dag_name: approval.dagName,
  operator_id: approval.operatorId,
  attempt: approval.attempt,
  message: approval.question,
  role: approval.role,
  since: isoOf(approval.since),
  deadline_at: isoOrNull(approval.deadlineAt),
  context: shownContext({ ...(context && { context }), ...(parent && { parent }) }),
  submitted_by: approval.submittedBy,
  is_draft: approval.isDraft,
  ...(parent && { parent: { run_id: parent.runId, operator_id: parent.operatorId } }),
})
