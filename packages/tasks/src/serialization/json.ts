export { type JsonEncodeOptions, encodeJson, decodeJson } from '@celeriac/celery'
