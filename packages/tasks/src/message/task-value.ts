export type { TaggedValue, TaskObject, TaskValue } from '@celeriac/celery'
