export { type Stamps, type StampingVisitor, type Stamping, stampNode } from '@celeriac/celery'
