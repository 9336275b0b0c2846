export {
  returnsHeader,
  protocolHeaders,
  taskHeadersSchema,
  type TaskHeaders,
  arePlainHeaders,
} from '@celeriac/celery'
