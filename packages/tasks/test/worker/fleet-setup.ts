import type { OutgoingMessage } from '@celeriac/core'
import { FakeClock } from '@celeriac/testkit'
import type { TaskWorker } from '@celeriac/tasks'
import { setup, withPublish } from './setup.ts'

/** Workers `w0`, `w1` … with a connection each, and a record of all that they publish. Time stands still between `pass`. */
export async function aFleet(size: number) {
  const clock = new FakeClock()
  const base = await setup({ clock })
  const published: { readonly by: string; readonly message: OutgoingMessage }[] = []
  /** What these workers publish is lost. */
  const muted = new Set<string>()
  const join = async (by: string): Promise<TaskWorker> => {
    const own = await base.connect()
    const broker = withPublish(own, async (messages) => {
      if (muted.has(by)) return messages.map(() => 'unknown')
      published.push(...messages.map((message) => ({ by, message })))
      return own.publish(messages)
    })
    return base.startWorker({ broker, nodeName: by })
  }
  /** The broker is in memory, so whatever is under way arrives within some turns of the event loop. */
  const settle = async (): Promise<void> => {
    for (let turn = 0; turn < 50; turn++) await new Promise(setImmediate)
  }
  const pass = async (seconds: number): Promise<void> => {
    for (let second = 0; second < seconds; second++) {
      clock.advance(1_000)
      await settle()
    }
  }
  const sentTo = <Body>(exchange: string, worker?: string): Body[] =>
    published
      .filter(({ by, message }) => message.exchange === exchange && by === (worker ?? by))
      .map(({ message }) => JSON.parse(Buffer.from(message.body).toString()) as Body)
  const workers: TaskWorker[] = []
  for (let index = 0; index < size; index++) workers.push(await join(`w${index}`))
  await settle()
  return { ...base, workers, muted, join, settle, pass, sentTo, forgetSent: () => void published.splice(0) }
}
