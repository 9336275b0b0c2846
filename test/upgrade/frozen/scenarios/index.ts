import type { Scenario } from '../scenario.ts'
import { predictionToken, sensitiveRun, tokens } from './access.ts'
import { parkedMessage } from './calls.ts'
import { catalog } from './catalog.ts'
import { classifier, drift, iris, predictions, traffic } from './classifier.ts'
import { documents } from './documents.ts'
import { heldModel, soundModel } from './held-models.ts'
import { ownTraining } from './own-training.ts'
import { receipts } from './receipts.ts'
import { bandedModel, heldFiring, loggedModel, pauses, scheduledRuns, staleRun } from './records.ts'
import { expiredRuns, followers, times, unfinished } from './schedules.ts'
import { waitingRun } from './waiting-run.ts'

/** In the order of recording: later ones use the data sets and models of earlier ones. Sets have notes under these names. */
export const scenarios: Readonly<Record<string, Scenario>> = {
  times,
  expiredRuns,
  parkedMessage,
  documents,
  classifier,
  traffic,
  drift,
  iris,
  tokens,
  followers,
  unfinished,
  waitingRun,
  heldModel,
  soundModel,
  receipts,
  ownTraining,
  predictionToken,
  sensitiveRun,
  predictions,
  scheduledRuns,
  staleRun,
  loggedModel,
  bandedModel,
  catalog,
  pauses,
  heldFiring,
}
