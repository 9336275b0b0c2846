import {
  Navigate,
  createRootRoute,
  createRoute,
  createRouter,
  lazyRouteComponent,
  parseSearchWith,
  stringifySearchWith,
  Link,
} from '@tanstack/react-router'
import { useTranslation } from 'react-i18next'
import { basePath } from '../api/base-path.ts'
import { loadTexts } from '../text/texts.ts'
import { Page } from '../ui/page.tsx'
import { PageFailure } from './load-failure.tsx'
import { preferences } from './preferences.ts'
import { readSearch } from './search.ts'
import { Shell } from './shell.tsx'

const root = createRootRoute({ component: Shell, notFoundComponent: NotFound, validateSearch: readSearch })

type Module = Readonly<Record<string, React.ComponentType>>
/** A page is loaded when it is opened first, together with the texts that Home does not need. */
function page<const Path extends string>(path: Path, load: () => Promise<Module>, name: string) {
  const loadWithTexts = async (): Promise<Module> => {
    const [module] = await Promise.all([
      load(),
      loadTexts(preferences.getState().language, path === '/' ? 'first' : 'all'),
    ])
    return module
  }
  return createRoute({ getParentRoute: () => root, path, component: lazyRouteComponent(loadWithTexts, name) })
}

export const routeTree = root.addChildren([
  page('/', () => import('../pages/home/home-page.tsx'), 'HomePage'),
  page('/dags', () => import('../pages/dags/dags-page.tsx'), 'DagsPage'),
  // `new` is a document that has no name yet.
  page('/dags/$dag', () => import('../pages/editor/editor-page.tsx'), 'EditorPage'),
  page('/runs', () => import('../pages/runs/runs-page.tsx'), 'RunsPage'),
  page('/runs/$run', () => import('../pages/run/run-page.tsx'), 'RunPage'),
  page('/approvals', () => import('../pages/approvals/approvals-page.tsx'), 'ApprovalsPage'),
  page('/compare', () => import('../pages/compare/compare-page.tsx'), 'ComparePage'),
  page('/schedules', () => import('../pages/schedules/schedules-page.tsx'), 'SchedulesPage'),
  page('/datasets', () => import('../pages/datasets/datasets-page.tsx'), 'DatasetsPage'),
  page('/datasets/$dataset', () => import('../pages/dataset/dataset-page.tsx'), 'DatasetPage'),
  page('/train', () => import('../pages/train/train-page.tsx'), 'TrainPage'),
  page('/models', () => import('../pages/models/models-page.tsx'), 'ModelsPage'),
  page('/models/$model', () => import('../pages/model/model-page.tsx'), 'ModelPage'),
  page('/predict', () => import('../pages/predict/predict-page.tsx'), 'PredictPage'),
  page('/workers', () => import('../pages/workers/workers-page.tsx'), 'WorkersPage'),
  page('/dags/$dag/runs', () => import('../pages/dag/dag-page.tsx'), 'DagPage'),
  page('/experiments', () => import('../pages/experiments/experiments-page.tsx'), 'ExperimentsPage'),
  page('/tasks', () => import('../pages/tasks/tasks-page.tsx'), 'TasksPage'),
  page('/tasks/$task', () => import('../pages/task/task-page.tsx'), 'TaskPage'),
  page('/workers/$worker', () => import('../pages/worker/worker-page.tsx'), 'WorkerPage'),
  page('/queues', () => import('../pages/queues/queues-page.tsx'), 'QueuesPage'),
  page('/pools', () => import('../pages/pools/pools-page.tsx'), 'PoolsPage'),
  page('/notifications', () => import('../pages/notifications/notifications-page.tsx'), 'NotificationsPage'),
  page('/connections', () => import('../pages/connections/connections-page.tsx'), 'ConnectionsPage'),
  page('/examples', () => import('../pages/examples/examples-page.tsx'), 'ExamplesPage'),
  page('/admin', () => import('../pages/admin/admin-page.tsx'), 'AdminPage'),
  page('/profile', () => import('../pages/profile/profile-page.tsx'), 'ProfilePage'),
  page('/iris', () => import('../pages/iris/iris-page.tsx'), 'IrisPage'),
  createRoute({ getParentRoute: () => root, path: '/sign-in', component: () => <Navigate to="/" replace /> }),
])

export const router = createRouter({
  routeTree,
  basepath: basePath || '/',
  defaultErrorComponent: PageFailure,
  defaultPreload: 'intent',
  scrollRestoration: true,
  // All of it is text: without these, numbers would stand in quotes in the address.
  parseSearch: parseSearchWith((text) => text),
  stringifySearch: stringifySearchWith(String),
})

declare module '@tanstack/react-router' {
  interface Register {
    router: typeof router
  }
}

function NotFound() {
  const { t } = useTranslation()
  return (
    <Page title={t('notFound')}>
      <p>{t('notFoundHint')}</p>
      <Link to="/">{t('nav.home')}</Link>
    </Page>
  )
}
