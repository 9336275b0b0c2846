// Starts the heartbeat thread and the Redis lease thread against a local port, and blocks until it is killed.
import '../../../tasks/src/bundled-require.ts'
import { connect } from 'node:net'
import { startHeartbeatThread } from '../../src/amqp/heartbeat-thread.ts'
import { LeaseThread } from '../../src/redis/lease-thread.ts'

const options = { host: '127.0.0.1', port: Number(process.argv[2]) }
const logger = {
  warn({ reason }) {
    throw new Error(reason)
  },
}
const socket = connect(options, () => {
  startHeartbeatThread(socket, 0.1, logger)
  new LeaseThread({ settings: '{}', intervalMs: 200, logger }).follow({ client: { options } })
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 120_000)
  process.exit(1)
})
