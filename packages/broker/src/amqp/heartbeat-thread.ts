/**
 * Sends AMQP heartbeats from a second thread while the event loop is busy, so that RabbitMQ does not take back the
 * deliveries of a worker whose handler computes. A process that is frozen or cut off still falls silent.
 *
 * Messages do not pass through the thread. It writes heartbeat frames straight to the socket's file descriptor, under a
 * lock that the main thread holds from the start of each write until the kernel has all of it. Every write ends on a frame
 * boundary, so a heartbeat never lands inside a frame. The lock is closed before the descriptor is.
 */
import type { Socket } from 'node:net'
import { messageOf } from '@celeriac/core'
import type { Logger } from '@celeriac/runtime'
import { hasSocketDescriptors } from '@celeriac/runtime/system'
import { startBackgroundThread } from '@celeriac/runtime/threads'
import { sendHeartbeats } from './heartbeat-thread-body.ts'

/** Indexes into the shared memory. */
const [lock, writeCount, wakeUp] = [0, 1, 2]
/** Values of the lock. */
const [free, writing, beating, closed] = [0, 1, 2, 3]

/** The thread cannot write into a TLS stream, and sockets on Windows have no file descriptor. */
export const supportsHeartbeatThread = ({ isSecure }: { readonly isSecure: boolean }): boolean =>
  !isSecure && hasSocketDescriptors

/** Starts the thread for an open connection on which no write is pending. It ends with the socket. */
export function startHeartbeatThread(socket: Socket, heartbeatS: number, logger: Logger): void {
  if (heartbeatS === 0) return
  // Without the thread the connection still has the heartbeats of the event loop.
  const warn = (error: unknown): void =>
    logger.warn(
      { reason: messageOf(error) },
      "heartbeats cannot be sent while a handler blocks the event loop; give such tasks isolation: 'process'",
    )
  const fd = (Reflect.get(socket, '_handle') as { readonly fd?: number } | null)?.fd ?? -1
  if (fd < 0) return warn('the socket has no file descriptor')
  const shared = new Int32Array(new SharedArrayBuffer(3 * Int32Array.BYTES_PER_ELEMENT))
  const acquire = (): void => {
    while (Atomics.compareExchange(shared, lock, free, writing) === beating);
  }
  const releasing =
    (done: (error?: Error | null) => void) =>
    (error?: Error | null): void => {
      Atomics.add(shared, writeCount, 1)
      Atomics.compareExchange(shared, lock, writing, free)
      done(error)
    }
  const write = socket._write.bind(socket)
  const writev = socket._writev?.bind(socket)
  const destroy = socket._destroy.bind(socket)
  socket._write = (chunk, encoding, done) => {
    acquire()
    write(chunk, encoding, releasing(done))
  }
  socket._writev = (chunks, done) => {
    acquire()
    writev?.(chunks, releasing(done))
  }
  socket._destroy = (error, done) => {
    acquire()
    Atomics.store(shared, lock, closed)
    Atomics.store(shared, wakeUp, 1)
    Atomics.notify(shared, wakeUp)
    destroy(error, done)
  }
  startBackgroundThread(sendHeartbeats, {
    name: 'amqp-heartbeat',
    env: {},
    workerData: {
      shared,
      slots: { lock, writeCount, wakeUp },
      states: { free, beating },
      fd,
      intervalMs: heartbeatS * 500,
    },
    onFailure: warn,
  })
}
