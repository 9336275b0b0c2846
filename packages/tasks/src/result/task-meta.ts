export {
  celeryTaskStates,
  type CeleryTaskState,
  readyStates,
  replacesState,
  exceptionStates,
  type ExceptionInfo,
  type ResultTuple,
  type TaskMeta,
} from '@celeriac/celery'
