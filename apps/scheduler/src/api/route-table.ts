import type { Route } from '../http/route.ts'
import { algorithmRoutes } from '../dags/routes/algorithms.ts'
import { articlesAuthRoutes } from '../compat/articles/auth-routes.ts'
import { auditRoutes } from '../accounts/routes/audit.ts'
import { authRoutes } from '../accounts/routes/auth.ts'
import { batchPredictRoutes } from '../models/routes/batch-predict.ts'
import { dagColumnRoutes } from '../dags/routes/dag-columns.ts'
import { dagRoutes } from '../dags/routes/dags.ts'
import { datasetRoutes } from '../datasets/routes.ts'
import { explainRoutes } from '../runs/routes/explain.ts'
import { fleetRoutes } from '../fleet/routes.ts'
import { healthRoutes, openApiRoute } from './health-routes.ts'
import { inferenceRepositoryRoutes } from '../compat/v2/repository-routes.ts'
import { inferenceRoutes } from '../compat/v2/routes.ts'
import { irisModelRoutes } from '../compat/articles/model-routes.ts'
import { irisRoutes } from '../compat/articles/iris-routes.ts'
import { logRoutes } from '../runs/routes/logs.ts'
import { mlflowRoutes } from '../compat/mlflow/routes.ts'
import { modelChangeRoutes } from '../models/routes/model-changes.ts'
import { modelDriftRoutes } from '../models/routes/model-drift.ts'
import { modelImportRoutes } from '../models/routes/model-import.ts'
import { modelRoutes } from '../models/routes/models.ts'
import { notificationRoutes } from '../notifications/routes.ts'
import { outputDownloadRoutes } from '../runs/routes/output-download.ts'
import { outputRowRoutes } from '../runs/routes/output-rows.ts'
import { outputRoutes } from '../runs/routes/outputs.ts'
import { poolRoutes } from '../pools/routes.ts'
import { predictRoutes } from '../models/routes/predict.ts'
import { retentionRoutes } from '../housekeeping/routes.ts'
import { runChangeRoutes } from '../runs/routes/run-changes.ts'
import { runEventRoutes } from '../runs/routes/run-events.ts'
import { runPlanRoutes } from '../runs/routes/run-plans.ts'
import { runRoutes } from '../runs/routes/runs.ts'
import { backfillRoutes } from '../schedules/backfill/routes.ts'
import { scheduleFiringRoutes } from '../schedules/routes/schedule-firings.ts'
import { scheduleRoutes } from '../schedules/routes/schedules.ts'
import { sessionRoutes } from '../accounts/routes/session.ts'
import { taskRoutes } from '../models/routes/tasks.ts'
import { tokenRoutes } from '../accounts/routes/tokens.ts'
import { trainRoutes } from '../models/routes/train.ts'
import { userRoutes } from '../accounts/routes/users.ts'

/** The route table: all that the server answers. What is not here is 404, and only for those who have a token. */
export const routes: readonly Route[] = [
  ...dagRoutes,
  ...dagColumnRoutes,
  ...runRoutes,
  ...runPlanRoutes,
  ...runChangeRoutes,
  ...explainRoutes,
  ...runEventRoutes,
  ...logRoutes,
  ...outputRoutes,
  ...outputRowRoutes,
  ...outputDownloadRoutes,
  ...poolRoutes,
  ...trainRoutes,
  ...batchPredictRoutes,
  ...taskRoutes,
  ...scheduleRoutes,
  ...scheduleFiringRoutes,
  ...backfillRoutes,
  ...datasetRoutes,
  ...algorithmRoutes,
  ...modelRoutes,
  ...modelImportRoutes,
  ...modelChangeRoutes,
  ...modelDriftRoutes,
  ...predictRoutes,
  // Before the others: `/v2/models/stats` is no model.
  ...inferenceRepositoryRoutes,
  ...inferenceRoutes,
  ...mlflowRoutes,
  ...fleetRoutes,
  ...retentionRoutes,
  ...notificationRoutes,
  ...authRoutes,
  ...sessionRoutes,
  ...tokenRoutes,
  ...userRoutes,
  ...auditRoutes,
  ...articlesAuthRoutes,
  ...irisRoutes,
  ...irisModelRoutes,
  ...healthRoutes,
  openApiRoute(() => routes),
]
