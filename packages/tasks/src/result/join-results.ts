export { taskIdsOf, joinValues } from '@celeriac/celery'
