export { arrivingChunks, defaultHttpTimes, type HttpTimes, inTime, withReadAhead } from './arriving-body.ts'
export {
  type BodyContent,
  bodyNotJson,
  type BodyReader,
  hasArrived,
  jsonBody,
  maxJsonBytes,
  mediaTypeOf,
  parseJson,
  readArrived,
  readBytes,
  requireType,
  decodeUtf8,
} from './body-readers.ts'
export { checkJsonDepth } from './json-depth.ts'
export { checkInput, fieldProblem, invalidInput } from './check-input.ts'
