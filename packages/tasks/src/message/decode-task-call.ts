export { decodeTaskCall } from '@celeriac/celery'
