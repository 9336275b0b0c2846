import type * as schemas from '@celeriac/contracts/http'

export type Schemas = typeof schemas
type WithoutSuffix<Name> = Name extends `${infer Short}Schema` ? Short : never
/** `run` stands for `runSchema` of the contracts. Schemas are named, not imported, so that zod is never loaded. */
export type SchemaName = WithoutSuffix<keyof Schemas>

export type OperationSpec = readonly [
  route: `${'GET' | 'POST' | 'PUT' | 'PATCH' | 'DELETE'} /${string}`,
  answer: SchemaName | 'file',
  more?: {
    readonly body?: SchemaName | 'file'
    /** The body may also be a string, which is sent with this content type. */
    readonly text?: string
    readonly query?: SchemaName
    /** The answer is a stream of server-sent events. */
    readonly events?: true
  },
]

const yaml = 'application/yaml'

/** Every operation below `/api/v1`, by its OpenAPI id. A test compares this table with the scheduler's routes. */
export const operations = {
  registerDag: [
    'POST /dags',
    'registeredDag',
    { body: 'documentBody', text: yaml, query: 'registerDagQuery' },
  ],
  validateDag: ['POST /dags/validate', 'validation', { body: 'documentBody', text: yaml }],
  listDags: ['GET /dags', 'dagPage', { query: 'dagsQuery' }],
  getDag: ['GET /dags/{id}', 'dag'],
  listDagVersions: ['GET /dags/{id}/versions', 'dagVersionPage', { query: 'pageQuery' }],
  getDagVersion: ['GET /dags/{id}/versions/{version}', 'dag'],
  findColumns: [
    'POST /dags/validate/columns',
    'operatorColumns',
    { body: 'documentBody', text: yaml, query: 'operatorColumnsQuery' },
  ],
  uploadBundle: ['POST /bundles', 'uploadedBundle', { body: 'bundleBody' }],
  getBundle: ['GET /bundles/{id}', 'bundle'],
  submitRun: ['POST /runs', 'submittedRun', { body: 'documentBody', text: yaml, query: 'submitRunQuery' }],
  runDag: ['POST /dags/{id}/runs', 'submittedRun', { body: 'createRunBody' }],
  listRuns: ['GET /runs', 'runPage', { query: 'runsQuery' }],
  getRun: ['GET /runs/{id}', 'run'],
  planRun: ['POST /run-plans', 'runPlan', { body: 'documentBody', text: yaml, query: 'planRunQuery' }],
  planDagRun: ['POST /dags/{id}/run-plans', 'runPlan', { body: 'createRunBody' }],
  cancelRun: ['POST /runs/{id}/cancel', 'run'],
  rerunRun: ['POST /runs/{id}/rerun', 'run', { body: 'rerunBody' }],
  explainRun: ['GET /runs/{id}/explain', 'runExplanation', { query: 'explainRunQuery' }],
  explainOperator: ['GET /runs/{id}/operators/{operator}/explain', 'operatorExplanation'],
  watchRun: ['GET /runs/{id}/events', 'runEvent', { events: true }],
  getLogs: ['GET /runs/{id}/operators/{operator}/logs', 'logPage', { query: 'logsQuery' }],
  getOutput: ['GET /runs/{id}/operators/{operator}/outputs/{port}', 'output'],
  getOutputRows: [
    'GET /runs/{id}/operators/{operator}/outputs/{port}/rows',
    'tableRows',
    { query: 'tableRowsQuery' },
  ],
  downloadOutput: [
    'GET /runs/{id}/operators/{operator}/outputs/{port}/download',
    'file',
    { query: 'downloadQuery' },
  ],
  listPools: ['GET /pools', 'poolList'],
  importPools: ['POST /pools', 'importedPools', { body: 'poolImportBody' }],
  setPool: ['PATCH /pools/{pool}', 'pool', { body: 'poolBody' }],
  removePool: ['DELETE /pools/{pool}', 'pool'],
  train: ['POST /train', 'submittedTask', { body: 'trainBody' }],
  batchPredict: ['POST /models/{name}/batch-predict', 'submittedTask', { body: 'batchPredictBody' }],
  getTask: ['GET /tasks/{id}', 'task'],
  getTaskResult: ['GET /tasks/{id}/result', 'taskOutcome'],
  watchTask: ['GET /tasks/{id}/events', 'taskEvent', { events: true }],
  getTaskLogs: ['GET /tasks/{id}/logs', 'taskLogPage', { query: 'taskLogsQuery' }],
  cancelTask: ['POST /tasks/{id}/cancel', 'task'],
  listSchedules: ['GET /schedules', 'schedulePage', { query: 'pageQuery' }],
  createSchedule: ['POST /schedules', 'schedule', { body: 'createScheduleBody' }],
  previewSchedule: ['POST /schedules/preview', 'schedulePreview', { body: 'previewScheduleBody' }],
  getSchedule: ['GET /schedules/{name}', 'schedule'],
  putSchedule: ['PUT /schedules/{name}', 'schedule', { body: 'putScheduleBody' }],
  patchSchedule: ['PATCH /schedules/{name}', 'schedule', { body: 'patchScheduleBody' }],
  deleteSchedule: ['DELETE /schedules/{name}', 'schedule'],
  triggerSchedule: ['POST /schedules/{name}/trigger', 'firing'],
  listFirings: ['GET /schedules/{name}/firings', 'firingPage', { query: 'pageQuery' }],
  backfillDag: ['POST /dags/{id}/backfill', 'backfill', { body: 'backfillBody' }],
  uploadDataset: ['POST /datasets', 'dataset', { body: 'file', query: 'uploadQuery' }],
  listDatasets: ['GET /datasets', 'datasetPage', { query: 'pageQuery' }],
  getDataset: ['GET /datasets/{id}', 'dataset'],
  previewDataset: ['GET /datasets/{id}/preview', 'datasetPreview', { query: 'datasetPreviewQuery' }],
  deleteDataset: ['DELETE /datasets/{id}', 'removedDataset'],
  listAlgorithms: ['GET /algorithms', 'algorithmList', { query: 'algorithmsQuery' }],
  getAlgorithmValidators: ['GET /algorithms/validators.js', 'file'],
  listModels: ['GET /models', 'modelPage', { query: 'modelsQuery' }],
  getModel: ['GET /models/{name}', 'model', { query: 'modelQuery' }],
  getModelVersion: ['GET /models/{name}/versions/{version}', 'model'],
  downloadModelVersion: ['GET /models/{name}/versions/{version}/download', 'file'],
  getModelRoute: ['GET /models/{name}/route', 'modelRoute'],
  listModelChanges: ['GET /models/{name}/changes', 'modelChangePage', { query: 'pageQuery' }],
  importModel: ['POST /models/{name}/versions', 'submittedTask', { body: 'file', query: 'importModelQuery' }],
  setModelAlias: ['PUT /models/{name}/aliases/{alias}', 'modelStateAnswer', { body: 'setAliasBody' }],
  removeModelAlias: ['DELETE /models/{name}/aliases/{alias}', 'modelStateAnswer'],
  promoteModel: ['POST /models/{name}/promote', 'modelStateAnswer', { body: 'promoteBody' }],
  rollBackModel: ['POST /models/{name}/rollback', 'modelStateAnswer'],
  setModelTraffic: ['PUT /models/{name}/traffic', 'modelStateAnswer', { body: 'modelTrafficBody' }],
  archiveModelVersion: ['POST /models/{name}/versions/{version}/archive', 'model'],
  restoreModelVersion: ['POST /models/{name}/versions/{version}/restore', 'model'],
  deleteModelVersion: ['DELETE /models/{name}/versions/{version}', 'model'],
  getModelDrift: ['GET /models/{name}/versions/{version}/drift', 'modelDrift'],
  predict: ['POST /models/{name}/predict', 'prediction', { body: 'predictBody', query: 'explainQuery' }],
  invokeModel: [
    'POST /models/{name}/invocations',
    'mlflowAnswer',
    { body: 'mlflowBody', text: 'text/csv', query: 'predictQuery' },
  ],
  listWorkers: ['GET /workers', 'workerList'],
  listConnections: ['GET /connections', 'connectionList'],
  checkConnections: ['POST /connections/check', 'connectionCheck', { query: 'connectionCheckQuery' }],
  listQueues: ['GET /queues', 'queueList'],
  getRetention: ['GET /retention', 'retention'],
  previewRetention: ['GET /retention/preview', 'retentionPreview'],
  startRetention: ['POST /retention', 'retentionStarted'],
  listNotifications: ['GET /notifications', 'notificationPage', { query: 'notificationQuery' }],
  resendNotification: ['POST /notifications/{id}/resend', 'notification'],
  listNotificationTargets: ['GET /notification-targets', 'notificationTargetList'],
  testNotificationTarget: ['POST /notification-targets/{name}/test', 'notificationTest'],
  register: ['POST /auth/register', 'user', { body: 'registerBody' }],
  login: ['POST /auth/login', 'login', { body: 'loginBody' }],
  logout: ['POST /auth/logout', 'loggedOut'],
  logoutAll: ['POST /auth/logout-all', 'loggedOut'],
  changePassword: ['POST /auth/password', 'loggedOut', { body: 'changePasswordBody' }],
  me: ['GET /auth/me', 'caller'],
  getSession: ['GET /auth/session', 'session'],
  openSession: ['POST /auth/session', 'session', { body: 'createSessionBody' }],
  closeSession: ['DELETE /auth/session', 'session'],
  createSessionLink: ['POST /auth/session/links', 'sessionLink'],
  startSso: ['POST /auth/sso', 'ssoStart', { body: 'startSsoBody' }],
  loginWithSso: ['POST /auth/sso/login', 'login', { body: 'ssoResponse' }],
  listTokens: ['GET /tokens', 'tokenPage', { query: 'tokensQuery' }],
  createToken: ['POST /tokens', 'createdToken', { body: 'createTokenBody' }],
  revokeToken: ['DELETE /tokens/{id}', 'token'],
  listUsers: ['GET /users', 'userPage', { query: 'pageQuery' }],
  createUser: ['POST /users', 'user', { body: 'createUserBody' }],
  patchUser: ['PATCH /users/{id}', 'user', { body: 'patchUserBody' }],
  listAudit: ['GET /audit', 'auditPage', { query: 'pageQuery' }],
} as const satisfies Record<string, OperationSpec>

export type Operation = keyof typeof operations
