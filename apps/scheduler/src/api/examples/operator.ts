const runId = '01a1fc1c-c625-74b9-83de-9685714d747d'
const since = '2026-11-21T02:50:01.210Z'
const deadline = '2026-11-24T02:50:01.210Z'
const subject = { run_id: runId, operator_id: 'sign_off', attempt: 1 }
const approval = {
  ...subject,
  dag_name: 'first',
  message: 'AUC is 0.91',
  role: 'admin',
  since,
  deadline_at: deadline,
}

/** Examples of the schemas of waits, approvals and skips. */
export const operatorExamples: Readonly<Record<string, unknown>> = {
  OperatorWait: {
    kind: 'approval',
    since,
    until: null,
    next_poll_at: null,
    polls: 0,
    note: approval.message,
    deadline_at: deadline,
    role: 'admin',
  },
  ItemCounts: { total: 40, counts: { succeeded: 12, running: 8, pending: 20 }, max_active: 8 },
  Approval: approval,
  ApprovalPage: { items: [approval], next_cursor: null },
  DecisionBody: { comment: 'better than the champion', attempt: 1 },
  Decision: {
    ...subject,
    decision: 'approved',
    by: 'ada',
    comment: 'better than the champion',
    is_applied: true,
  },
  SkipBody: { attempt: 1 },
}
