import {
  applyBodySchema,
  applyResultSchema,
  archiveDagBodySchema,
  changedDagSchema,
  renameDagBodySchema,
  type AppliedDagView,
} from '@celeriac/contracts'
import type { Store } from '@celeriac/core'
import { jsonBody } from '@celeriac/runtime/http'
import {
  applyProject,
  requestArchive,
  requestDeletion,
  requestRename,
  requestRestore,
} from '@celeriac/workflows'
import type { AuditAction } from '../http/audit-actions.ts'
import { actorOf, nameOf } from '../http/caller.ts'
import { dagParams } from '../http/path-params.ts'
import { defineRoute, type AuditSpec, type Route } from '../http/route.ts'
import { describePublication } from './authorship.ts'
import { openCodeGate } from './code-gate.ts'
import type { DagDeps } from './routes.ts'

export const maxProjectBytes = 64 * 1_048_576

const ofOneDag = {
  tag: 'dags',
  access: 'editor',
  params: dagParams,
  answers: { 200: { description: 'The DAG', schema: changedDagSchema } },
} as const

const auditAs = (action: AuditAction): AuditSpec => ({
  action,
  target: (_params, { name }) => name,
  details: ({ id, version, former_names: formerNames }) => ({
    dag_id: String(id),
    version: Number(version),
    ...(Array.isArray(formerNames) && { former_names: formerNames.map(String) }),
  }),
})

function chooseAuditAction({ change, schedule }: AppliedDagView): AuditAction | null {
  if (change === 'archived') return 'dag.archive'
  if (change === 'restored') return 'dag.restore'
  return change === 'orphaned' || (change === 'unchanged' && schedule?.change !== 'created')
    ? null
    : 'dag.register'
}

export const lifeCycleRoutes: readonly Route<DagDeps>[] = [
  defineRoute({
    method: 'post',
    path: '/api/v1/applies',
    operationId: 'applyDags',
    tag: 'dags',
    summary: 'Checks the documents of a project together, and publishes all of them or none.',
    description: 'Their order does not matter. A request without documents archives nothing.',
    access: 'editor',
    body: jsonBody(applyBodySchema, { maxBytes: maxProjectBytes }),
    answers: {
      200: {
        description: 'The plan and all problems, whether or not it was applied',
        schema: applyResultSchema,
      },
    },
    errors: ['LIMIT_DOCUMENTS', 'STORE_CONFLICT'],
    async handle({ body, caller, address }, deps) {
      const { project, commit = null, target = null, force } = body
      async function record(dags: readonly AppliedDagView[], store: Store): Promise<void> {
        const entry = { actor: actorOf(caller), address, outcome: 'ok' } as const
        await store.appendAudit({
          ...entry,
          id: deps.newId(),
          action: 'dag.apply',
          target: project,
          details: { commit, target, force },
        })
        for (const dag of dags) {
          const action = chooseAuditAction(dag)
          if (action === null) continue
          const team = deps.teamGuard?.isOn ? (await store.findDagOwner(dag.name))?.team : undefined
          const details = { ...describePublication(dag), project }
          await store.appendAudit({ ...entry, id: deps.newId(), action, target: dag.name, details, team })
        }
      }
      const request = { ...body, author: nameOf(caller), record }
      return { status: 200, body: await applyProject(request, openCodeGate({ caller, address }, deps), deps) }
    },
  }),
  defineRoute({
    ...ofOneDag,
    method: 'post',
    path: '/api/v1/dags/{id}/rename',
    operationId: 'renameDag',
    summary: 'Renames a DAG, with its versions, runs and schedules.',
    description: 'The former name still finds the DAG, but no document can be published under it.',
    audit: auditAs('dag.rename'),
    body: jsonBody(renameDagBodySchema),
    errors: ['NOT_FOUND_DAG', 'CONFLICT_DAG_NAME', 'CONFLICT_DAG_IN_USE', 'CONFLICT_SCHEDULE_EXISTS'],
    async handle({ params, body }, deps) {
      const request = { idOrName: params.id, name: body.name, freesNames: body.free_names }
      return { status: 200, body: await requestRename(request, deps) }
    },
  }),
  defineRoute({
    ...ofOneDag,
    method: 'post',
    path: '/api/v1/dags/{id}/archive',
    operationId: 'archiveDag',
    summary: 'Disables the schedules of a DAG and refuses new runs. Its history stays.',
    audit: auditAs('dag.archive'),
    body: jsonBody(archiveDagBodySchema, { optional: true }),
    errors: ['NOT_FOUND_DAG', 'CONFLICT_DAG_IN_USE', 'STORE_CONFLICT'],
    async handle({ params, body, caller }, { store }) {
      const request = { idOrName: params.id, by: nameOf(caller), force: body.force }
      return { status: 200, body: await requestArchive(request, store) }
    },
  }),
  defineRoute({
    ...ofOneDag,
    method: 'post',
    path: '/api/v1/dags/{id}/restore',
    operationId: 'restoreDag',
    summary: 'Restores an archived DAG. Its schedules continue with their next due time.',
    audit: auditAs('dag.restore'),
    errors: ['NOT_FOUND_DAG', 'STORE_CONFLICT'],
    async handle({ params }, { store }) {
      return { status: 200, body: await requestRestore(params.id, store) }
    },
  }),
  defineRoute({
    ...ofOneDag,
    method: 'delete',
    path: '/api/v1/dags/{id}',
    operationId: 'deleteDag',
    summary: 'Deletes an archived DAG that no run, schedule or other DAG refers to.',
    audit: auditAs('dag.delete'),
    errors: ['NOT_FOUND_DAG', 'CONFLICT_DAG_IN_USE'],
    async handle({ params }, { store }) {
      return { status: 200, body: await requestDeletion(params.id, store) }
    },
  }),
]
