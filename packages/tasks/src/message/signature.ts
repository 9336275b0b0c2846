export {
  type SigningKey,
  type MessageSigner,
  type SignedMessage,
  signatureHeader,
  createSigner,
} from '@celeriac/celery'
