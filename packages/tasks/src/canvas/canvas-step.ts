export {
  type CanvasStep,
  type PublishStep,
  type PlannedCall,
  type DeliveryOptions,
  type StoreStep,
  type CanvasPlan,
} from '@celeriac/celery'
