// `npm run simulate [-- --seeds 10000]`: the engine and the workers under one seeded scheduler (test/simulation, docs/contributing/simulation.md).
import { ensurePackages } from './install.mjs'

if (!process.argv.includes('--help')) ensurePackages()
await import('../test/simulation/command.mjs')
