export { nearestName } from '@celeriac/dag/names'
