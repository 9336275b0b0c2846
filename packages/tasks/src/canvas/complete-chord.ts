export { type CompletedChord, completeChord, type ChordFailure, failChord } from '@celeriac/celery'
