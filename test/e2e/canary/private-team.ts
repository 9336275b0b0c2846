/** Plants ordinary data, which no masking hides, and gives the whole installation to a private team. */
import { ApiClient } from '../../support/api-client.ts'
import type { Canaries } from './canaries.ts'
import { post, type Scene } from './workload.ts'

const code = `
def run(inputs, params, ctx):
    print(params["log"])
    ctx.value("total", params["value"])
    with open("spilled.txt", "w") as file:
        file.write(params["file"])
    ctx.file("spilled.txt")
    if "error" in params:
        raise RuntimeError(params["error"])
`

export async function plantData({ admin, receivers }: Scene, data: Canaries): Promise<void> {
  const plant = (place: string): string => data.plantPlain(place)
  const csv = `text,${plant('column')}\n${plant('row')},1\n`
  await admin.json('POST', '/api/v1/datasets?id=70&name=ledger', csv, 'text/csv')
  const params = Object.fromEntries(['log', 'value', 'file'].map((place) => [place, plant(place)]))
  const submit = (name: string, operators: object) =>
    admin.submit(
      JSON.stringify({
        name,
        description: plant('description'),
        parameters: { customer: { type: 'string', default: plant('parameter') } },
        dag: { operator_details: operators },
      }),
    )
  await submit('payout', { ask: { wait: { approval: { message: plant('question') } } } })
  const { id } = await submit('ledger', {
    read: { algo_name: 'read_file', params: { data_id: 70 } },
    step: { algo_name: 'python', params: { code, params, outputs: [] } },
    fails: { algo_name: 'python', params: { code, params: { ...params, error: plant('error') } } },
  })
  await admin.json('PATCH', `/api/v1/runs/${id}/annotations`, JSON.stringify({ note: plant('note') }))
  for (const [name, argument] of [
    ['plain.returns', plant('task result')],
    ['plain.refuses', plant('task error')],
    ['plain.fetches', `http://${receivers.httpHost}/hold?${plant('running task')}`],
  ])
    await post(admin, '/api/v1/task-calls', { name, args: [argument] })
  const target = { task: 'plain.returns', args: [plant('scheduled task')], kwargs: {} }
  await post(admin, '/api/v1/schedules', { name: 'statement', when: { cron: '0 0 1 1 *' }, target })
  await admin.waitFor(id, ['failed'])
}

/** The viewer joins the private team. Returns an editor of that team, and an admin of another. */
export async function makePrivate({ admin, platform }: Scene) {
  const put = (path: string, body: object) => admin.json('PUT', `/api/v1/teams/${path}`, JSON.stringify(body))
  await put('vault', { private: true })
  await put('growth', {})
  await put('vault/members/viewer', { role: 'viewer' })
  const objects = [{ kind: 'queue', name: platform.topology.celeryQueue }]
  for (const kind of ['dag', 'model', 'dataset', 'schedule'])
    for (const { id, name } of (await admin.json('GET', `/api/v1/${kind}s?limit=200`)).items)
      objects.push({ kind, name: kind === 'dataset' ? String(id) : name })
  await post(admin, '/api/v1/teams/vault/moves', { objects })
  const join = async (team: string, role: string): Promise<ApiClient> => {
    const account = { username: `${team}-${role}`, password: crypto.randomUUID() }
    await post(admin, '/api/v1/users', { ...account, role: 'editor' })
    await put(`${team}/members/${account.username}`, { role })
    const { token } = await post<{ token: string }>(admin, '/api/v1/auth/login', account)
    return new ApiClient(admin.url, token)
  }
  return { member: await join('vault', 'editor'), outsider: await join('growth', 'admin') }
}
