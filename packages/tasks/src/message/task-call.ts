export { type TaskCall, type TaskRoute } from '@celeriac/celery'
