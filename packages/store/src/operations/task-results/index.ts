// Each export becomes the method of the TaskResultStore port that has its name.
export { addTaskChordParts } from './add-task-chord-parts.ts'
export { deleteExpiredTaskResults } from './delete-expired-task-results.ts'
export { endTaskChord, growTaskChord, listTaskChordParts, setTaskChordSize } from './task-chords.ts'
export { deleteTaskGroup, findTaskGroup, saveTaskGroup } from './task-groups.ts'
export {
  deleteTaskResults,
  findChangedTaskResults,
  findTaskResults,
  storeTaskResults,
} from './task-results.ts'
export { listTaskRevocations, storeTaskRevocations } from './task-revocations.ts'
