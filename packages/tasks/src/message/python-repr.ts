export { type ReprOptions, pythonRepr } from '@celeriac/celery'
