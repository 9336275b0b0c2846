import type { Route, BoundRoute, RouteTag } from '../http/route.ts'
import { algorithmRoutes } from '../dags/algorithm-routes.ts'
import { articlesAuthRoutes } from '../iris/auth-routes.ts'
import { attentionRoutes } from '../runs/attention-routes.ts'
import { auditRoutes, userRoutes } from '../accounts/routes/users.ts'
import { authRoutes } from '../accounts/routes/auth.ts'
import { trainRoutes } from '../tasks/train-routes.ts'
import { bundleRoutes } from '../dags/bundle-routes.ts'
import { hideQuotedSecrets } from '../dags/viewer-secrets.ts'
import { callRoutes } from '../tasks/call-routes.ts'
import { callChangeRoutes } from '../tasks/change-routes.ts'
import { lifeCycleRoutes } from '../dags/life-cycle-routes.ts'
import { dagRoutes } from '../dags/routes.ts'
import { datasetRoutes } from '../datasets/routes.ts'
import { datasetTableRoutes } from '../datasets/table-routes.ts'
import { experimentRoutes } from '../runs/experiment-routes.ts'
import { explainRoutes } from '../runs/explain-routes.ts'
import { pauseRoutes } from '../fleet/pause-routes.ts'
import { fleetRoutes } from '../fleet/routes.ts'
import { gridRoutes } from '../runs/grid-routes.ts'
import { healthRoutes, openApiRoute } from './health-routes.ts'
import { inferenceRepositoryRoutes } from '../predict/v2-repository-routes.ts'
import { inferenceRoutes } from '../predict/v2-routes.ts'
import { irisModelRoutes } from '../iris/model-routes.ts'
import { irisRoutes } from '../iris/iris-routes.ts'
import { logRoutes } from '../runs/log-routes.ts'
import { mlflowRoutes } from '../predict/mlflow-routes.ts'
import { modelChangeRoutes } from '../models/change-routes.ts'
import { versionLogRoutes } from '../models/version-log-routes.ts'
import { modelDriftRoutes } from '../models/drift-routes.ts'
import { modelImportRoutes } from '../models/import-routes.ts'
import { modelMonitoringRoutes } from '../models/monitoring-routes.ts'
import { modelRoutes } from '../models/routes.ts'
import { notificationRoutes } from '../notifications/routes.ts'
import { operatorRoutes } from '../runs/operator-routes.ts'
import { outputRoutes } from '../runs/output-routes.ts'
import { poolRoutes } from '../runs/pool-routes.ts'
import { predictRoutes } from '../predict/routes.ts'
import { retentionRoutes } from '../housekeeping/routes.ts'
import { runChangeRoutes } from '../runs/change-routes.ts'
import { runEventRoutes } from '../runs/event-routes.ts'
import { runPlanRoutes } from '../runs/plan-routes.ts'
import { runRoutes } from '../runs/routes.ts'
import { backfillRoutes } from '../schedules/backfill-routes.ts'
import { scheduleFiringRoutes } from '../schedules/firing-routes.ts'
import { scheduleRoutes } from '../schedules/routes.ts'
import { sessionRoutes } from '../accounts/routes/session.ts'
import { ssoRoutes } from '../accounts/routes/sso.ts'
import { taskRoutes } from '../tasks/routes.ts'
import { trackingRoutes } from '../runs/tracking-routes.ts'
import { tokenRoutes } from '../accounts/routes/tokens.ts'
import { teamRoutes } from '../teams/routes.ts'

const withTag = <R extends Route>(tag: RouteTag, routes: readonly R[]): R[] =>
  routes.map((route) => ({ tag, ...route }))

/** The routes of each feature, in the order of matching and of the OpenAPI document. */
const features = {
  dags: withTag('dags', [...dagRoutes, ...lifeCycleRoutes]),
  bundles: withTag('dags', bundleRoutes),
  runs: withTag(
    'runs',
    hideQuotedSecrets([
      ...runRoutes,
      ...runPlanRoutes,
      ...runChangeRoutes,
      ...gridRoutes,
      ...operatorRoutes,
      ...experimentRoutes,
    ]),
  ),
  explain: withTag('runs', explainRoutes),
  runEvents: withTag('runs', runEventRoutes),
  results: withTag('runs', [...logRoutes, ...outputRoutes, ...trackingRoutes, ...datasetTableRoutes]),
  pools: withTag('runs', poolRoutes),
  training: withTag('tasks', trainRoutes),
  tasks: withTag('tasks', taskRoutes),
  calls: withTag('history', [...callRoutes, ...callChangeRoutes]),
  schedules: withTag(
    'schedules',
    hideQuotedSecrets([...scheduleRoutes, ...scheduleFiringRoutes, ...backfillRoutes]),
  ),
  datasets: withTag('datasets', datasetRoutes),
  algorithms: withTag('algorithms', algorithmRoutes),
  models: withTag('models', [
    ...modelRoutes,
    ...modelImportRoutes,
    ...modelChangeRoutes,
    ...versionLogRoutes,
    ...modelDriftRoutes,
    ...modelMonitoringRoutes,
  ]),
  predict: withTag('models', predictRoutes),
  // The repository comes first: `/v2/models/stats` is no model.
  inference: withTag('inference', [...inferenceRepositoryRoutes, ...inferenceRoutes]),
  mlflow: withTag('inference', mlflowRoutes),
  fleet: withTag('fleet', fleetRoutes.concat(pauseRoutes)),
  attention: withTag('service', attentionRoutes),
  retention: withTag('service', retentionRoutes),
  notifications: withTag('notifications', notificationRoutes),
  accounts: withTag('accounts', [
    ...authRoutes,
    ...sessionRoutes,
    ...ssoRoutes,
    ...tokenRoutes,
    ...userRoutes,
    ...auditRoutes,
  ]),
  teams: withTag('accounts', teamRoutes),
  iris: withTag('articles', [...articlesAuthRoutes, ...irisRoutes, ...irisModelRoutes]),
  health: withTag('service', [...healthRoutes, openApiRoute((): readonly Route[] => routes)]),
}
type Features = typeof features

/** The route table: all that the server answers. What is not here is 404, and only for those who have a token. */
export const routes: readonly Route[] = Object.values(features).flat()

/** For each feature, the dependencies that its routes declare. */
export type Wiring = {
  readonly [F in keyof Features]: Features[F] extends readonly Route<infer D>[] ? D : never
}

/** Gives each route the dependencies of its own feature, and no others. */
export const bindRoutes = (wiring: Wiring): readonly BoundRoute[] =>
  (Object.keys(features) as (keyof Features)[]).flatMap((feature) =>
    features[feature].map((route) => ({ ...route, deps: wiring[feature] }) as BoundRoute),
  )
