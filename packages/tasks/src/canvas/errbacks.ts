export { type IsInline, type FailedTask, applyErrbacks } from '@celeriac/celery'
