// Shows the progress of a vitest run, and writes its outcome for run-vitest.mjs.
import { writeFileSync } from 'node:fs'

const findMissing = (task) => task && (task.meta().missingRequirement ?? findMissing(task.parent))

function describeFailure(name, errors) {
  const text = errors.map(({ message, stack }) => (stack?.includes(message) ? stack : message)).join('\n')
  return { name, message: text.split('\n').slice(0, 30).join('\n') }
}

// oxlint-disable-next-line import/no-default-export -- vitest takes no other
export default class {
  #total = 0
  #done = 0
  #printedAt = 0

  onTestRunStart(files) {
    this.#total = files.length
  }

  /** Hundreds of files take milliseconds each, so this prints at most one line in three seconds. */
  onTestModuleEnd(file) {
    this.#done++
    if (this.#done < this.#total && performance.now() - this.#printedAt < 3_000) return
    this.#printedAt = performance.now()
    console.log(`  ${this.#done} of ${this.#total} files: ${file.relativeModuleId}`)
  }

  /** vitest prints errors only at the end of a part, which can be many minutes away. */
  onTestCaseResult(test) {
    for (const { message, diff = '' } of test.result().errors ?? [])
      console.log(
        `${test.module.relativeModuleId} > ${test.fullName}\n${`${message}\n${diff}`.slice(0, 4_000)}`,
      )
  }

  onTestRunEnd(files, unhandledErrors) {
    const failures = unhandledErrors.map((error) => describeFailure('unhandled error', [error]))
    const outcome = { passed: 0, failures, skipped: [], leftOut: [], costs: {} }
    for (const file of files) {
      outcome.costs[file.relativeModuleId] = file.meta().cpuSeconds ?? 0
      const nameOf = ({ fullName }) => [file.relativeModuleId, fullName].filter(Boolean).join(' > ')
      // A file that does not load, or a hook that throws, has no failed test.
      for (const suite of [file, ...file.children.allSuites()])
        if (suite.errors().length > 0) failures.push(describeFailure(nameOf(suite), suite.errors()))
      for (const test of file.children.allTests()) {
        const { state, errors } = test.result()
        if (state === 'passed') outcome.passed++
        else if (state === 'failed') failures.push(describeFailure(nameOf(test), errors))
        else if (findMissing(test)) outcome.leftOut.push(findMissing(test))
        else outcome.skipped.push(nameOf(test))
      }
    }
    writeFileSync(process.env.CELERIAC_TEST_REPORT, JSON.stringify(outcome))
  }
}
