export { arrivingChunks, defaultHttpTimes, type HttpTimes, inTime } from './arriving-body.ts'
export {
  type BodyContent,
  type BodyReader,
  hasArrived,
  jsonBody,
  maxJsonBytes,
  mediaTypeOf,
  readArrived,
  readBytes,
  requireType,
} from './body-readers.ts'
export { checkJsonDepth } from './json-depth.ts'
export { decodeUtf8 } from './utf8.ts'
export { checkInput, fieldProblem, invalidInput } from './check-input.ts'
