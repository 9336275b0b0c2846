import { chord, signature } from '@celeriac/tasks'
import { expect, onTestFinished, test, vi } from 'vitest'
import { OwnRabbit } from '../../support/own-rabbit.ts'
import { patiently } from './probe-rig.ts'
import { useUpsets } from './upset-rig.ts'

const minutes = 600_000

test(
  'delayed calls reach every queue of an application with a quorum queue, whatever its prefix',
  async () => {
    // Celery's delay queues have no prefix, so they need a broker of their own.
    const rabbit = await OwnRabbit.start()
    onTestFinished(() => rabbit.destroy())
    const { start, run, configure, env, waitFor, list } = await useUpsets('rabbitmq')
    const own = configure({ broker: rabbit.url }, { UPSETS_QUEUES: 'mixed' })
    await start('one', ['-Q', 'safe,plain,everyone,broadcast_tasks'], own)
    const caller = run(env.CELERIAC_PYTHON, ['-c', 'import upsets; upsets.send_everywhere()'], own)
    expect(await caller.closed).toBe(0)
    await waitFor('end', 'safe', 'plain', 'everyone', 'broadcast')
    expect(list('start')).toHaveLength(4)
  },
  minutes,
)

test(
  'an id that is used again gets the end of its new call',
  async () => {
    const { app, start, send, waitFor } = await useUpsets('redis')
    await start('one')
    await send('early', 'first', 'key', null, { taskId: 'twice' })
    await send('early', 'second', 'key', null, { taskId: 'twice' })
    await waitFor('end', 'first', 'second')
    await vi.waitFor(
      async () => expect(await app.result('twice').get({ timeout: 120 })).toBe('second'),
      patiently,
    )
  },
  minutes,
)

test(
  'a chord that Python ends can be settled, or revoked',
  async () => {
    const { app, start, open, waitFor } = await useUpsets('redis')
    await start('one')
    const job = (name: string, gate: string | null = null) => signature('early', [name, name, gate])
    const members = [job('a'), signature('refuse', ['no'])]
    const settled = await app.apply(chord(members, signature('mirror'), { settled: true }))
    expect(await settled.get({ timeout: 120 })).toEqual([
      { status: 'fulfilled', value: 'a' },
      { status: 'rejected', reason: { type: 'PermissionError', message: 'no' } },
    ])
    const failed = await app.apply(chord(members, signature('mirror')))
    await expect(failed.get({ timeout: 120 })).rejects.toMatchObject({ excType: 'ChordError' })

    const revoked = await app.apply(chord([job('running', 'go'), job('waiting')], signature('mirror')))
    await waitFor('start', 'running')
    await revoked.revoke({ flow: true })
    await vi.waitFor(async () => expect(await revoked.status()).toBe('REVOKED'), patiently)
    open('go')
    await (await app.apply(job('last'))).get({ timeout: 120 })
    expect(await revoked.status()).toBe('REVOKED')
  },
  minutes,
)
