export { CalendarDate, ClockTime, Decimal, Uuid, isTaggedValue } from '@celeriac/celery'
