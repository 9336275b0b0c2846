export {
  type EncodedBody,
  type SerializersOptions,
  type Serializers,
  type SerializerName,
  serializerNames,
  createSerializers,
} from '@celeriac/celery'
