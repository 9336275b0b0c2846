export { bundlePathFault, findBundlePathFaults } from './bundle-paths.ts'
export { isMisspelling, nearestName } from './nearest-name.ts'
export { platformNameSchema } from './platform-name.ts'
export { maxPriority, poolNamePattern, poolNameRule, priorityRule } from './pool-choice.ts'
