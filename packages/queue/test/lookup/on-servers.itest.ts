import { connectRedis, createRedisClient, parseRedisUrl } from '@celeriac/broker'
import { expect, it, onTestFinished } from 'vitest'
import { z } from 'zod'
import { notingApp, openServers } from '../revocation/deployments.ts'

const tags = ([team]) => [team]

it.each(['Redis', 'RabbitMQ with PostgreSQL'] as const)('finds calls in every state on %s', async (kind) => {
  const servers = { ...(await openServers(kind)), delayQueueType: 'classic' }
  const { app, note } = notingApp(servers)
  const isRedis = kind === 'Redis'
  let open
  const gate = new Promise((resolve) => (open = resolve))
  const team = z.tuple([z.string()])
  const limited = app.task('limited', team, () => gate, {
    concurrency: { max: 1 },
    ...(!isRedis && { tags }),
  })
  const flow = app.task('flow', team, (_, context) => context.waitFor('go'), { durable: true, tags })
  const calls = [await limited.delay('a'), await limited.delay('b'), await flow.delay('c')]
  calls.push(await note.applyAsync({ args: ['d'], countdown: 600 }))
  const look = () => Promise.all(calls.map(({ id }) => app.findCall(id)))
  const queued = { state: 'queued', isCertain: isRedis }
  const delayed = { state: 'delayed', task: 'note', dueAt: expect.any(Date), input: isRedis ? ['d'] : null }
  expect(await look()).toMatchObject([
    { ...queued, input: ['a'] },
    queued,
    { ...queued, tags: ['c'] },
    delayed,
  ])
  expect(await app.findCall('nobody')).toMatchObject({ state: 'unknown', isCertain: isRedis })
  // A caller that does not declare the task writes no record, as in Python.
  const caller = notingApp({ ...servers, trackPending: false }).app
  const { id } = await caller.sendTask('flow', ['e'])
  expect(await app.findCall(id)).toMatchObject(isRedis ? queued : { state: 'unknown', isCertain: false })
  await app.worker({ concurrency: 2 })
  await expect
    .poll(look)
    .toMatchObject([
      { state: 'running', input: ['a'] },
      { state: 'waiting', input: ['b'], waitsFor: [{ kind: 'limit' }] },
      { state: 'waiting', input: ['c'], waitsFor: [{ kind: 'event', name: 'go' }] },
      delayed,
    ])
  expect((await app.waiting({ tag: 'c' }).next()).value).toMatchObject({ id: calls[2].id, task: 'flow' })
  await expect.poll(() => app.findCall(id)).toMatchObject({ state: 'waiting', tags: ['e'] })
  open()
  await app.emit('go')
  const succeeded = { state: 'succeeded', isCertain: true }
  await expect.poll(look).toMatchObject([succeeded, succeeded, { ...succeeded, input: ['c'] }, delayed])
})

it('finds a call behind a backlog on Redis, or says that it may have missed it', async () => {
  const servers = await openServers('Redis')
  const { app, note } = notingApp(servers)
  const tagged = app.task('tagged', z.tuple([z.string()]), () => 1, { tags })
  const send = (count) => app.applyMany(Array.from({ length: count }, () => note.si('x')))
  const { server, transport } = parseRedisUrl(servers.broker)
  const redis = await createRedisClient(server, {})
  await connectRedis(redis)
  onTestFinished(() => redis.disconnect())
  const body = Buffer.from('[["py"], {}, {}]').toString('base64')
  const fromPython = `{"body": "${body}", "content-encoding": "utf-8", "content-type": "application/json", "headers": {"task": "tagged", "id": "caf\\u00e9"}, "properties": {"body_encoding": "base64"}}`
  await redis.lpush(`${transport.keyPrefix}celery`, fromPython)
  expect(await app.findCall('café')).toMatchObject({ state: 'queued', isCertain: true, tags: ['py'] })
  const before = await send(1_000)
  await note.applyAsync({ args: ['a'], taskId: 'chosen' })
  await tagged.applyAsync({ args: ['a'], taskId: 'tagged' })
  const after = await send(3_000)
  for (const { id } of [before[0], before[999], after[1_500], after[2_999], { id: 'tagged' }])
    expect(await app.findCall(id)).toMatchObject({ state: 'queued', isCertain: true })
  for (const id of ['chosen', 'nobody'])
    expect(await app.findCall(id)).toMatchObject({ state: 'unknown', isCertain: false })
})
