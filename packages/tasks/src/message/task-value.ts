export { type TaskValue, type TaskObject, type TaggedValue } from '@celeriac/celery'
