export {
  type EndedTask,
  type TaskFailure,
  currentTask,
  afterSuccess,
  afterFailure,
  afterRevoked,
} from '@celeriac/celery'
