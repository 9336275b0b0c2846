export {
  decodeJsonBody as decodeJson,
  decodePythonJson,
  encodeJsonBody as encodeJson,
  jsonArray,
  jsonObject,
  jsonValue,
  parseWith,
} from '@celeriac/celery/protocol'
