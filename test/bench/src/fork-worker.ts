import { fork } from 'node:child_process'
import { once } from 'node:events'

export type StopWorker = () => Promise<void>

/** Starts a worker program of the engine benchmark, and resolves when it consumes. */
export async function forkWorker(
  program: string,
  amqpUrl: string,
  prefix: string,
  ...more: string[]
): Promise<StopWorker> {
  const worker = fork(program, [amqpUrl, prefix, ...more], { stdio: 'inherit' })
  const exited = once(worker, 'exit')
  await Promise.race([once(worker, 'message'), exited])
  if (!worker.connected) throw new Error(`${program} ended before it was ready`)
  return async () => {
    worker.kill('SIGTERM')
    await exited
  }
}
