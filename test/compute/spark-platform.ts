import { finalStates } from '../support/api-client.ts'
import { Platform } from '../support/platform.ts'

export async function createSparkPlatform(): Promise<Platform> {
  const platform = await Platform.create('distributed')
  // Spark can take the processors for longer than the usual second.
  platform.env['CELERIAC_AMQP_HEARTBEAT_S'] = '30'
  platform.env['CELERIAC_SPARK_ALLOW'] = 'python'
  return platform
}

/** Starts a run of one operator. */
export async function startOperator(platform: Platform, name: string, details: object) {
  const dag = { operator_list: ['op'], operator_rels: {}, operator_details: { op: details } }
  const { id } = await platform.api.submit(JSON.stringify({ name, dag }))
  const read = async (path: string): Promise<string> =>
    (await platform.api.request('GET', `/api/v1/runs/${id}${path}`)).text()
  return {
    id,
    read,
    log: () => read('/operators/op/logs'),
    end: async () => (await platform.api.waitFor(id, finalStates, 400_000)).operators[0],
  }
}
