/** The command and the application can be two installations of the package, each with its own classes and modules. */
import { AppError } from '@celeriac/core'
import { silentLogger } from '@celeriac/runtime'
import * as application from '@celeriac/tasks'
import { FakeClock } from '@celeriac/testkit'
import { beforeAll, expect, test, vi } from 'vitest'
import { currentHandler } from '../../src/worker/plain/app/current-task.ts'

let command
beforeAll(async () => {
  vi.resetModules()
  command = {
    ...(await import('@celeriac/celery')),
    ...(await import('../../src/worker/delivery/patience.ts')),
    ...(await import('../../src/worker/plain/handler-outcome.ts')),
  }
  vi.resetModules()
})

const runInCommand = (run) =>
  command.runHandler(
    { task: { name: 'job', options: {}, run }, context: { request: { retries: 0 }, signal: {} } },
    {},
  )

test("a worker waits for a backend whose outage the application's copy reports", async () => {
  const clock = new FakeClock()
  const store = vi
    .fn()
    .mockRejectedValueOnce(new AppError('STORE_UNAVAILABLE', 'down'))
    .mockResolvedValue('stored')
  const stored = new command.Patience(clock, silentLogger()).call(store)
  await new Promise(setImmediate)
  clock.advance(1_000)
  expect(await stored).toBe('stored')
})

test.each([
  ['retry', new application.Retry()],
  ['ignored', new application.Ignore()],
  ['rejected', new application.Reject()],
])("a handler ends as %s by throwing the application's class", (kind, error) => {
  expect(
    runInCommand(() => {
      throw error
    }),
  ).toMatchObject({ kind })
})

test("a handler knows the worker's errors and values by its own classes, and its subclasses stay apart", () => {
  expect(command.SoftTimeLimitExceeded).not.toBe(application.SoftTimeLimitExceeded)
  class Mine extends application.TaskError {}
  const error = new command.SoftTimeLimitExceeded()
  const classes = [
    application.SoftTimeLimitExceeded,
    application.TaskError,
    application.TimeLimitExceeded,
    Mine,
  ]
  expect(classes.map((each) => error instanceof each)).toEqual([true, true, false, false])
  expect(new Mine()).toBeInstanceOf(Mine)
  expect(command.Decimal.parse('1.5')).toBeInstanceOf(application.Decimal)
})

test("the application's copy sees the running handler, so that its calls are that handler's children", () => {
  expect(runInCommand(() => currentHandler()?.task.name)).toMatchObject({ value: 'job' })
})
