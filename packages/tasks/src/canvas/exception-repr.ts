export { exceptionRepr } from '@celeriac/celery'
