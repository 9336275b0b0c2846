export type { LoadDeployment } from '../model-server/deployment-cache.ts'
export { servingMetricTable } from '../model-server/metrics.ts'
export {
  defaultModelServerLimits,
  ModelServer,
  type ModelServerLimits,
  type ModelServerOptions,
  type PredictRequest,
  type PredictResponse,
  type RoutedVersions,
} from '../model-server/model-server.ts'
export { PredictFleet } from '../predict-fleet.ts'
export { type ArtifactReader, fileReader } from './deployment-files.ts'
export { loadDeployment } from './load-deployment.ts'
export { reportServing } from './report-serving.ts'
export type { LoadedDeployment, Scorer, ServingReport } from './scorer.ts'
