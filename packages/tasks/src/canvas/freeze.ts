export {
  type CanvasContext,
  type FreezeIds,
  type Frozen,
  freezeNode,
  freezeGroup,
  flatMembers,
  reportedTo,
  type StepsCall,
  type PreparedSteps,
  prepareSteps,
} from '@celeriac/celery'
