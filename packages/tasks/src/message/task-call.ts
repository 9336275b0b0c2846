export type { TaskCall, TaskRoute } from '@celeriac/celery'
