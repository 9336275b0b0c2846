export { encodeTaskCall } from '@celeriac/celery'
