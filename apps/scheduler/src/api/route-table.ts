import type { Route } from '../http/route.ts'
import { algorithmRoutes } from '../dags/algorithm-routes.ts'
import { articlesAuthRoutes } from '../iris/auth-routes.ts'
import { auditRoutes } from '../accounts/routes/audit.ts'
import { authRoutes } from '../accounts/routes/auth.ts'
import { batchPredictRoutes } from '../models/routes/batch-predict.ts'
import { dagColumnRoutes } from '../dags/column-routes.ts'
import { dagRoutes } from '../dags/routes.ts'
import { datasetRoutes } from '../datasets/routes.ts'
import { explainRoutes } from '../runs/explain-routes.ts'
import { fleetRoutes } from '../fleet/routes.ts'
import { healthRoutes, openApiRoute } from './health-routes.ts'
import { inferenceRepositoryRoutes } from '../predict/v2-repository-routes.ts'
import { inferenceRoutes } from '../predict/v2-routes.ts'
import { irisModelRoutes } from '../iris/model-routes.ts'
import { irisRoutes } from '../iris/iris-routes.ts'
import { logRoutes } from '../runs/log-routes.ts'
import { mlflowRoutes } from '../predict/mlflow-routes.ts'
import { modelChangeRoutes } from '../models/change-routes.ts'
import { modelDriftRoutes } from '../models/drift-routes.ts'
import { modelImportRoutes } from '../models/import-routes.ts'
import { modelRoutes } from '../models/routes.ts'
import { notificationRoutes } from '../notifications/routes.ts'
import { outputDownloadRoutes } from '../runs/routes/output-download.ts'
import { outputRowRoutes } from '../runs/routes/output-rows.ts'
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
import { taskRoutes } from '../tasks/routes.ts'
import { tokenRoutes } from '../accounts/routes/tokens.ts'
import { trainRoutes } from '../tasks/train-routes.ts'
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
