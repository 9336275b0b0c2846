/** Following and repairing runs and tasks in the console. The scenarios share a platform, and each page is scanned once. */
import { afterAll, beforeAll, describe, test } from 'vitest'
import { startBrowser } from '../../support/browser.ts'
import { uploadCredit } from '../../support/credit-data.ts'
import { Platform } from '../../support/platform.ts'
import { rerunFailedDays } from './scenarios/dag-page.ts'
import { addShout, followRun, rerunFailure, showMarkupInRun } from './scenarios/runs.ts'
import type { Scene } from './scenarios/scene.ts'
import { restrictDownloads, storeOutputs } from './scenarios/stored-outputs.ts'
import {
  followDurableCall,
  prepareCelery,
  retryFailedTask,
  showMarkupInTasks,
  type CeleryOnRedis,
} from './scenarios/tasks.ts'
import {
  confineFiles,
  confineFilesInNotebook,
  drawing,
  hideSensitiveFiles,
  start,
  succeed,
} from './scenarios/tracking.ts'

const creditRows = 1_000
let platform: Platform
let celery: CeleryOnRedis
let scene: Scene

beforeAll(async () => {
  platform = await Platform.create('embedded')
  await addShout(platform)
  celery = await prepareCelery(platform)
  const [browser] = await Promise.all([startBrowser(), celery.start(), platform.start()])
  scene = { platform, browser, scanned: new Set() }
  await uploadCredit(platform.api, creditRows)
})
afterAll(async () => {
  await scene?.browser.close()
  await platform?.destroy()
  await celery?.stop()
})

test('a failed Python task is found, its traceback is read, and its retry succeeds', () =>
  retryFailedTask(scene, celery))

test('markup stays text, on a phone and in Chinese too', () => showMarkupInTasks(scene))

test('a durable call shows its steps and its wait, and links to its Python child', () =>
  followDurableCall(scene))

test('the 16 failed days among 54 are found and rerun in three clicks', () => rerunFailedDays(scene))

test('a run is followed on its graph to its end; then its log, rows and charts are there', () =>
  followRun(scene, creditRows))

test('a failed run opens on its error, has its log a click away, and is run again from there', () =>
  rerunFailure(scene))

test('markup in logs, names, columns and cells stays text', () => showMarkupInRun(scene))

test('a file is an attachment, and a viewer gets neither an object nor a sensitive file', async () =>
  restrictDownloads(platform, await storeOutputs(platform)))

describe('a step with files', () => {
  const points = 100
  let id: string
  beforeAll(async () => {
    id = await succeed(platform, await start(platform, 'drawing.json', drawing(points)))
  })

  test("its HTML and SVG never run in the console's origin, even at their own URLs", () =>
    confineFiles(scene, id))

  test("a notebook shows them, and no script runs in the notebook's origin", () =>
    confineFilesInNotebook(scene, id, points))

  test('a failed attempt keeps them, and only admins see those of a sensitive operator', () =>
    hideSensitiveFiles(scene, points))
})
