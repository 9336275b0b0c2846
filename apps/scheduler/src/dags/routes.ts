import {
  dagPageSchema,
  dagSchema,
  dagsQuerySchema,
  dagVersionPageSchema,
  pageQuerySchema,
  previewQuerySchema,
  previewSchema,
  registeredDagSchema,
  validationSchema,
  operatorColumnsQuerySchema,
  operatorColumnsSchema,
  type DagView,
  type OperatorColumnsView,
  registerDagQuerySchema,
} from '@celeriac/contracts'
import { isAppError, type DagVersionRecord, type JsonObject, type Store } from '@celeriac/core'
import { columnsAfter, type OperatorTrails } from '@celeriac/dag'
import {
  previewDocument,
  type PreviewDeps,
  validateFully,
  findDag,
  registerDocument,
  dagSummaryView,
  dagView,
  listDagViews,
  dagHeadView,
  findDagHead,
  publicationView,
  findDataset,
  type GuardDeps,
} from '@celeriac/workflows'
import { given, pageView } from '../http/page-view.ts'
import type { Caller } from '../http/caller.ts'
import { describePublication, originHeader, readAuthorship } from './authorship.ts'
import { openCodeGate, type CodeGateDeps } from './code-gate.ts'
import { documentBody, uncheckedDocumentBody } from './document-body.ts'
import { dagFor } from './viewer-secrets.ts'
import { defineRoute, ok, type Route } from '../http/route.ts'
import { dagParams, dagVersionParams } from '../http/path-params.ts'

const location = 'The DAG version'

export interface DagDeps extends CodeGateDeps, PreviewDeps {
  readonly hasTaskBroker?: boolean
}

const exampleRows = { is_exact: true, is_sample: true, row_count: 1_000, rows: [[34]] }
const exampleOutput = {
  port: 0,
  type: 'Table',
  columns: [{ name: 'age', type: 'int64', nulls: 0 }],
  ...exampleRows,
}
const exampleOperators = [{ id: 'read', state: 'previewed', reason: null, outputs: [exampleOutput] }]

export const dagRoutes: readonly Route<DagDeps>[] = [
  defineRoute('POST /api/v1/dags', {
    operationId: 'registerDag',
    reads: 'in_handler',
    summary:
      'Publishes a DAG document as an immutable version; the same content again gives the same version.',
    description:
      "The last document published becomes the newest version, even if it equals an older one, and its schedule becomes the DAG's schedule.",
    access: 'editor',
    ownership: 'in_handler',
    audit: {
      action: 'dag.register',
      text: 'a DAG version was registered',
      target: (_params, { name }) => name,
      details: describePublication,
      isChange: (answer) => answer['dry_run'] !== true,
    },
    headers: originHeader,
    query: registerDagQuerySchema,
    body: documentBody,
    answers: {
      201: { description: 'A new version', schema: registeredDagSchema, location },
      200: {
        description: 'The version that already had this content, or the result of a dry run',
        schema: registeredDagSchema,
        location,
      },
    },
    errors: [
      'VALIDATION_DAG_INVALID',
      'CONFLICT_SCHEDULE_EXISTS',
      'CONFLICT_DAG_CHANGED',
      'CONFLICT_DAG_ARCHIVED',
      'CONFLICT_DAG_NAME',
      'LIMIT_DOCUMENTS',
    ],
    async handle({ query, body, headers, caller, address }, deps) {
      const isDryRun = query.dry_run === true
      const registered = await registerDocument(body, query.name, deps, {
        ...readAuthorship(caller, headers),
        isDryRun,
        comment: query.comment,
        baseVersion: query.base_version,
        codeGate: openCodeGate({ caller, address }, deps),
      })
      const { version, isNew, operatorCount, warnings } = registered
      return {
        status: isNew && !isDryRun ? 201 : 200,
        headers: { location: `/api/v1/dags/${version.dagId}/versions/${version.version}` },
        body: {
          ...dagSummaryView(version),
          is_new: isNew,
          ...(isDryRun && { dry_run: true }),
          operator_count: operatorCount,
          warnings,
          ...publicationView(registered),
        },
      }
    },
  }),
  defineRoute('POST /api/v1/dags/validate', {
    operationId: 'validateDag',
    reads: 'in_handler',
    summary: 'Checks a DAG document and lists every problem; stores nothing.',
    access: 'viewer',
    ownership: 'unowned',
    needsTeam: true,
    audit: 'no_change',
    body: uncheckedDocumentBody,
    answers: {
      200: { description: 'The result, whether or not the document is valid', schema: validationSchema },
    },
    errors: ['LIMIT_DOCUMENTS'],
    handle: ({ body }, deps) => ok(validateFully(body, deps)),
  }),
  defineRoute('POST /api/v1/dags/validate/data', {
    operationId: 'previewDag',
    reads: 'in_handler',
    summary: 'Checks a DAG document by running it on a sample of rows; stores and changes nothing.',
    description:
      'A worker runs the operators that have no side effects, for up to 30 seconds. The audit log records the connections and queries.',
    access: 'editor',
    needsRead: true,
    ownership: 'in_handler',
    audit: 'in_handler',
    query: previewQuerySchema,
    body: uncheckedDocumentBody,
    answers: { 200: { description: 'The problems, and the columns at each port', schema: previewSchema } },
    errors: ['VALIDATION_DAG_INVALID', 'LIMIT_DOCUMENTS'],
    examples: {
      Preview: {
        valid: true,
        name: 'first',
        operator_count: 1,
        problems: [],
        unchecked: null,
        operators: exampleOperators,
      },
    },
    async handle({ query, body, caller, address }, deps) {
      const codeGate = openCodeGate({ caller, address }, deps)
      const record = (target: string, details: JsonObject): Promise<void> =>
        deps.accounts.audit.record({ caller, address, action: 'dag.preview', target, details })
      return { status: 200, body: await previewDocument(body, { ...query, record }, codeGate, deps) }
    },
  }),
  defineRoute('GET /api/v1/dags', {
    operationId: 'listDags',
    reads: 'filtered',
    summary: 'Lists DAGs with their newest version, newest first.',
    access: 'viewer',
    showsOwner: ({ name }) => ['dag', name],
    query: dagsQuerySchema,
    answers: { 200: { description: 'A page of DAGs', schema: dagPageSchema } },
    handle: ({ query }, { store }) => ok(listDagViews(given(query), store)),
  }),
  defineRoute('GET /api/v1/dags/{id}', {
    operationId: 'getDag',
    reads: 'dag',
    summary: 'The newest version of a DAG, by id or name.',
    access: 'viewer',
    showsOwner: ({ name }) => ['dag', name],
    params: dagParams,
    answers: { 200: { description: 'The DAG version', schema: dagSchema } },
    errors: ['NOT_FOUND_DAG'],
    async handle({ params, caller }, deps) {
      return {
        status: 200,
        body: await showDag(await findDag({ idOrName: params.id }, deps), caller, deps.store),
      }
    },
  }),
  defineRoute('GET /api/v1/dags/{id}/versions', {
    operationId: 'listDagVersions',
    reads: 'dag',
    summary: 'Lists the versions of a DAG, by id or name, newest first.',
    access: 'viewer',
    params: dagParams,
    query: pageQuerySchema,
    answers: { 200: { description: 'A page of versions', schema: dagVersionPageSchema } },
    errors: ['NOT_FOUND_DAG'],
    async handle({ params, query }, deps) {
      const { dagId, version: live } = await findDag({ idOrName: params.id }, deps)
      const page = await deps.store.listDagVersions({ dagId, ...given(query) })
      return {
        status: 200,
        body: pageView(page, (each) => ({
          ...dagSummaryView(each),
          ...(each.version === live && { is_live: true }),
        })),
      }
    },
  }),
  defineRoute('GET /api/v1/dags/{id}/versions/{version}', {
    operationId: 'getDagVersion',
    reads: 'dag',
    summary: 'One version of a DAG, by id or name.',
    access: 'viewer',
    showsOwner: ({ name }) => ['dag', name],
    params: dagVersionParams,
    answers: { 200: { description: 'The DAG version', schema: dagSchema } },
    errors: ['NOT_FOUND_DAG'],
    async handle({ params, caller }, deps) {
      const dag = await findDag({ idOrName: params.id, version: params.version }, deps)
      return { status: 200, body: await showDag(dag, caller, deps.store) }
    },
  }),
  defineRoute('POST /api/v1/dags/validate/columns', {
    // `/dags/columns` is the address of a DAG with that name.
    operationId: 'findColumns',
    reads: 'in_handler',
    summary: 'The columns at the table ports of one operator of a document; nothing is run or stored.',
    description: 'The document may be unfinished: missing parameters and edges are allowed.',
    access: 'viewer',
    ownership: 'unowned',
    needsTeam: true,
    audit: 'no_change',
    query: operatorColumnsQuerySchema,
    body: uncheckedDocumentBody,
    answers: { 200: { description: 'The columns, by port', schema: operatorColumnsSchema } },
    errors: ['VALIDATION_DAG_INVALID', 'NOT_FOUND_OPERATOR', 'LIMIT_DOCUMENTS'],
    examples: {
      OperatorColumns: {
        operator_id: 'evaluate',
        inputs: [
          {
            port: 0,
            columns: [
              { name: 'age', type: 'integer', nulls: 1 },
              { name: 'predict_result', type: null, nulls: null },
            ],
            is_exact: false,
          },
        ],
        outputs: [],
      },
    },
    async handle({ query: { operator }, body }, deps) {
      const trails = await deps.documents.do('trace', body, operator)
      const inputs = await columnsOf(trails.inputs, deps)
      const outputs = await columnsOf(trails.outputs, deps)
      return { status: 200, body: { operator_id: operator, inputs, outputs } }
    },
  }),
]

const showDag = async (dag: DagVersionRecord, caller: Caller | null, store: Store): Promise<DagView> => ({
  ...dagFor(caller, dagView(dag)),
  ...dagHeadView(await findDagHead(dag.dagId, store)),
})

const columnsOf = (
  ports: OperatorTrails['inputs'],
  deps: GuardDeps,
): Promise<OperatorColumnsView['inputs']> =>
  Promise.all(
    ports.map(async ({ port, trail }) => {
      // The validation reports a data set that is missing or ambiguous.
      const dataset =
        trail &&
        (await findDataset(trail.datasetId, deps).catch((error: unknown) => {
          if (isAppError(error) && error.status < 500) return null
          throw error
        }))
      if (trail === null || dataset === null) return { port, columns: null, is_exact: false }
      const { columns, isExact } = columnsAfter(trail, dataset.columns)
      return {
        port,
        columns: columns.map(({ name, type, nulls }) => ({ name, type, nulls })),
        is_exact: isExact,
      }
    }),
  )
