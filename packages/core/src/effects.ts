/**
 * What an algorithm can change outside its run. A dry run skips all of these but `code`, which is the user's own and can
 * see that the run is dry.
 */
export const effectKinds = [
  'database',
  'file',
  'dataset',
  'deployment',
  'command',
  'request',
  'code',
] as const
export type EffectKind = (typeof effectKinds)[number]
