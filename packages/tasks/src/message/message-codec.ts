export {
  type MessageCodecOptions,
  type MessageCodec,
  type EncodedContent,
  createMessageCodec,
} from '@celeriac/celery'
