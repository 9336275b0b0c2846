// A worker process of limited-fleet.ts. It runs the built packages, which load several times faster than the sources.
import { createFleetApp } from './fleet-tasks.mjs'

const { app } = createFleetApp(JSON.parse(process.argv[2]))
await app.worker({ concurrency: 4 })
process.once('disconnect', () => process.exit(1))
process.send('ready')
