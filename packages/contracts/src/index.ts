export * from './messages/index.ts'
export * from './messages/run-changes.ts'
export * from './http/index.ts'
export * from './predict/check-rows.ts'
export * from './predict/model-signature.ts'

// `celeriac/contracts` is the public entry for DAG documents too.
export {
  type AlgorithmCatalog,
  type AlgorithmManifest,
  createAlgorithmCatalog,
  type DagDocument,
  type DagParseResult,
  type DocumentSchedule,
  manifestSchema,
  parseDagDocument,
  type ParseDagOptions,
  type Problem,
  scheduleSpecSchema,
  storedScheduleSpecSchema,
} from '@celeriac/dag'
