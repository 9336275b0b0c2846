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
import { actorOf, nameOf } from '../http/caller.ts'
import { dagParams } from '../http/path-params.ts'
import { defineRoute, ok, type AuditSpec, type Route } from '../http/route.ts'
import { describePublication } from './authorship.ts'
import { openCodeGate } from './code-gate.ts'
import type { DagDeps } from './routes.ts'

export const maxProjectBytes = 64 * 1_048_576

const ofOneDag = {
  access: 'editor',
  params: dagParams,
  answers: { 200: { description: 'The DAG', schema: changedDagSchema } },
} as const

const auditAs = (action: string, text: string): AuditSpec => ({
  action,
  text,
  target: (_params, { name }) => name,
  details: ({ id, version, former_names: formerNames }) => ({
    dag_id: String(id),
    version: Number(version),
    ...(Array.isArray(formerNames) && { former_names: formerNames.map(String) }),
  }),
})

function chooseAuditAction({ change, schedule }: AppliedDagView): string | null {
  if (change === 'archived') return 'dag.archive'
  if (change === 'restored') return 'dag.restore'
  return change === 'orphaned' || (change === 'unchanged' && schedule?.change !== 'created')
    ? null
    : 'dag.register'
}

const exampleFile = 'dags/sales.yaml'
const exampleOrigin = { kind: 'file', file: exampleFile, commit: '9f86d081' }
const exampleSource = 'name: sales\ndag:\n  operator_details:\n    pause: { wait: 1s }\n'
const exampleReplaced = { version: 1, author: 'sales-editor', origin: exampleOrigin }

export const lifeCycleRoutes: readonly Route<DagDeps>[] = [
  defineRoute('POST /api/v1/applies', {
    operationId: 'applyDags',
    reads: 'in_handler',
    summary: 'Checks the documents of a project together, and publishes all of them or none.',
    description: 'Their order does not matter. A request without documents archives nothing.',
    access: 'editor',
    ownership: 'in_handler',
    audit: 'in_handler',
    body: jsonBody(applyBodySchema, { maxBytes: maxProjectBytes }),
    answers: {
      200: {
        description: 'The plan and all problems, whether or not it was applied',
        schema: applyResultSchema,
      },
    },
    errors: ['LIMIT_DOCUMENTS', 'STORE_CONFLICT'],
    examples: {
      DagOrigin: exampleOrigin,
      ApplyBody: {
        project: 'analytics',
        documents: [{ file: exampleFile, source: exampleSource }],
        dry_run: true,
      },
      ApplyResult: {
        valid: true,
        applied: false,
        dags: [
          {
            name: 'sales',
            file: exampleFile,
            document: 0,
            change: 'changed',
            version: 2,
            replaced: exampleReplaced,
            schedule: null,
          },
        ],
        problems: [],
      },
    },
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
  defineRoute('POST /api/v1/dags/{id}/rename', {
    ...ofOneDag,
    operationId: 'renameDag',
    summary: 'Renames a DAG, with its versions, runs and schedules.',
    description: 'The former name still finds the DAG, but no document can be published under it.',
    ownership: 'dag_change',
    audit: auditAs('dag.rename', 'a DAG was renamed'),
    body: jsonBody(renameDagBodySchema),
    errors: ['NOT_FOUND_DAG', 'CONFLICT_DAG_NAME', 'CONFLICT_DAG_IN_USE', 'CONFLICT_SCHEDULE_EXISTS'],
    examples: {
      RenameDagBody: { name: 'revenue' },
      ChangedDag: {
        id: '0b9f6c1e-5a3d-4f7b-9c2e-8d1a4b6e7f30',
        name: 'revenue',
        version: 2,
        former_names: ['sales'],
        schedules: [],
        notes: [`change the name in ${exampleFile} too`],
      },
    },
    async handle({ params, body }, deps) {
      const request = { idOrName: params.id, name: body.name, freesNames: body.free_names }
      return { status: 200, body: await requestRename(request, deps) }
    },
  }),
  defineRoute('POST /api/v1/dags/{id}/archive', {
    ...ofOneDag,
    operationId: 'archiveDag',
    summary: 'Disables the schedules of a DAG and refuses new runs. Its history stays.',
    ownership: 'dag_change',
    audit: auditAs('dag.archive', 'a DAG was archived'),
    body: jsonBody(archiveDagBodySchema, { optional: true }),
    errors: ['NOT_FOUND_DAG', 'CONFLICT_DAG_IN_USE', 'STORE_CONFLICT'],
    examples: { ArchiveDagBody: { force: false } },
    async handle({ params, body, caller }, { store }) {
      const request = { idOrName: params.id, by: nameOf(caller), force: body.force }
      return { status: 200, body: await requestArchive(request, store) }
    },
  }),
  defineRoute('POST /api/v1/dags/{id}/restore', {
    ...ofOneDag,
    operationId: 'restoreDag',
    summary: 'Restores an archived DAG. Its schedules continue with their next due time.',
    ownership: 'dag_change',
    audit: auditAs('dag.restore', 'an archived DAG was restored'),
    errors: ['NOT_FOUND_DAG', 'STORE_CONFLICT'],
    handle: ({ params }, { store }) => ok(requestRestore(params.id, store)),
  }),
  defineRoute('DELETE /api/v1/dags/{id}', {
    ...ofOneDag,
    operationId: 'deleteDag',
    summary: 'Deletes an archived DAG that no run, schedule or other DAG refers to.',
    ownership: 'dag_change',
    audit: auditAs('dag.delete', 'an archived DAG was deleted'),
    errors: ['NOT_FOUND_DAG', 'CONFLICT_DAG_IN_USE'],
    handle: ({ params }, { store }) => ok(requestDeletion(params.id, store)),
  }),
]
