/** From data to a DAG and a model in the console. The scenarios share a platform, and each page is scanned once. */
import { afterAll, beforeAll, test } from 'vitest'
import { startBrowser } from '../../support/browser.ts'
import { uploadCredit } from '../../support/credit-data.ts'
import { Platform } from '../../support/platform.ts'
import { buildWithMouse } from './scenarios/editor-building.ts'
import { fitTwelveOperators } from './scenarios/editor-room.ts'
import { keepDraftThroughReload, showMarkupInEditor } from './scenarios/editor.ts'
import { trainByForm, uploadDataSet } from './scenarios/models.ts'
import type { Scene } from './scenarios/scene.ts'

let platform: Platform
let scene: Scene

beforeAll(async () => {
  platform = await Platform.create('embedded')
  const [browser] = await Promise.all([startBrowser(), platform.start()])
  scene = { platform, browser, scanned: new Set() }
  await uploadCredit(platform.api, 500)
})
afterAll(async () => {
  await scene?.browser.close()
  await platform?.destroy()
})

test('a DAG is built with the mouse, published and run', () => buildWithMouse(scene))

test('twelve operators are legible on a laptop beside the form and the output, and nothing covers them', () =>
  fitTwelveOperators(scene))

test('an unsaved change survives a reload, and is published with the settings made after it', () =>
  keepDraftThroughReload(scene))

test('names and values full of HTML stay text', () => showMarkupInEditor(scene))

test('a model is trained by the form, promoted, and answers for a row', () => trainByForm(scene))

test('an upload from the browser shows the errors of a bad file, and stores a good one', () =>
  uploadDataSet(scene))
