export { encodeMeta, decodeMeta, encodeGroup, decodeGroup, exceptionOf } from '@celeriac/celery'
