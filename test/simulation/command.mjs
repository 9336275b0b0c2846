// Reads the options of `npm run simulate`, bundles the simulation and runs it.
import { spawnSync } from 'node:child_process'
import { parseArgs } from 'node:util'
import { mutations } from './mutations.mjs'

const usage = `npm run simulate -- [options]
  --seeds N        how many seeds (default 1000; of mutations: at most so many each, default 5000)
  --from N         the first of them (default 1; of mutations: a seed that is known to find each)
  --flows          count only the seeds with waits, items, child runs and event starts
  --jobs N         processes (default 2)
  --keep-going     do not end at the first violation
  --seed N         one seed alone; with --trace its whole story
  --mutations      plant bugs in the sources, one at a time, and count the seeds until each is found
  --only NAME,…    those mutations alone; with --seed and --trace the story of how one is found
  --help`

function refuse(problem) {
  process.stderr.write(`${problem}\n`)
  process.exit(2)
}

const { values } = parseArgs({
  options: {
    seeds: { type: 'string' },
    from: { type: 'string' },
    jobs: { type: 'string', default: '2' },
    seed: { type: 'string' },
    flows: { type: 'boolean', default: false },
    trace: { type: 'boolean', default: false },
    'keep-going': { type: 'boolean', default: false },
    mutations: { type: 'boolean', default: false },
    only: { type: 'string' },
    help: { type: 'boolean', default: false },
  },
})
if (values.help) {
  process.stdout.write(`${usage}\n`)
  process.exit(0)
}
for (const name of ['seeds', 'from', 'jobs', 'seed'])
  if (values[name] !== undefined && !/^[1-9]\d{0,8}$/.test(values[name])) {
    refuse(`--${name} takes a whole number from 1 on\n\n${usage}`)
  }
const chosen = mutations.filter(
  ({ name }) => values.only === undefined || values.only.split(',').includes(name),
)
const unknown = values.only?.split(',').find((name) => !chosen.some((mutation) => mutation.name === name))
if (unknown !== undefined) {
  refuse(`there is no mutation ${unknown}; there are ${mutations.map(({ name }) => name).join(', ')}`)
}

// The bundler is imported late, so that `--help` works before anything is installed.
const { bundleSimulation } = await import('./bundle.mjs')
const program = await bundleSimulation({ hasBugs: values.mutations })
const request = {
  from: Number(values.from ?? 1),
  seeds: Number(values.seeds ?? (values.mutations ? 5_000 : 1_000)),
  jobs: Number(values.jobs),
  replay: values.seed === undefined ? null : Number(values.seed),
  isFlowsOnly: values.flows,
  isTraced: values.trace,
  keepsGoing: values['keep-going'],
  bugs: values.mutations
    ? chosen.map(({ name, what, seed }) => ({ name, what, from: Number(values.from ?? seed) }))
    : [],
}
// Nearly all that a seed allocates dies with it, so a large young generation saves most collections. Source maps make
// each stack trace slow, and only a replay needs them.
const flags = request.replay === null ? ['--min-semi-space-size=32'] : ['--enable-source-maps']
const { status } = spawnSync(process.execPath, [...flags, program, JSON.stringify(request)], {
  stdio: 'inherit',
})
process.exit(status ?? 1)
