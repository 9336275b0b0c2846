// Drops the tests of a file that the run has not selected. vitest's own filters would report them as skipped, and a
// skipped test fails CI. run-vitest.mjs passes the selection.
import { TestRunner } from 'vitest'

// oxlint-disable-next-line import/no-default-export -- vitest takes no other
export default class extends TestRunner {
  async importFile(path, source) {
    await super.importFile(path, source)
    const { only, except, titles = only ?? except } = JSON.parse(process.env.TEST_TITLES ?? '{}')[path] ?? {}
    if (titles === undefined) return
    const { tasks } = TestRunner.getCurrentSuite()
    const unknown = titles.find((title) => !tasks.some(({ name }) => name.startsWith(title)))
    if (unknown !== undefined) throw new Error(`no top-level test or suite begins with "${unknown}"`)
    const isNamed = ({ name }) => titles.some((title) => name.startsWith(title))
    tasks.splice(0, tasks.length, ...tasks.filter((task) => isNamed(task) === (only !== undefined)))
  }
}
