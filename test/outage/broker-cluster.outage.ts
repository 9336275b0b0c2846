/** The cluster loses the node that has every connection. broker-cluster.slow.ts loses each node in turn, and freezes one. */
import { afterAll, beforeAll, beforeEach, test } from 'vitest'
import { LoadedCluster } from './loaded-cluster.ts'

const loaded = new LoadedCluster()

beforeAll(() => loaded.start({ usedNodes: 1 }), 900_000)
beforeEach(() => loaded.printLogsOnFailure())
afterAll(() => loaded.destroy(), 600_000)

test('with a node killed, all work goes on and new processes start', async () => {
  await loaded.untilDispensable(0)
  await loaded.cluster.node(0).kill()
  await loaded.expectWorkToResume('node 0 was killed')
  await loaded.stopLoads()
  await loaded.expectStartsWithout(0)
})

test('nothing that was accepted is lost, and the queues that were made meanwhile have all three members', () =>
  loaded.expectNothingLost(1))
