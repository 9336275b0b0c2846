import { expect, test } from 'vitest'
import { checkConnectionUses } from '../../src/dags/unknown-connections.ts'

test.each([
  [true, 'no worker has the connection wh, so load will wait; set CELERIAC_CONNECTION_WH on a worker'],
  [false, 'no worker is running yet, so load will wait for one with the connection wh'],
])('a missing connection is blamed on the settings only if a worker runs (%s)', (isRunning, message) => {
  const uses = [{ name: 'wh', operatorId: 'load', param: 'connection' }]
  const deps = { connectionNames: () => [], hasLiveWorkers: () => isRunning }
  expect(checkConnectionUses(uses, deps)).toMatchObject([{ message }])
})
