export type {
  CanvasPlan,
  CanvasStep,
  DeliveryOptions,
  PlannedCall,
  PublishStep,
  StoreStep,
} from '@celeriac/celery'
