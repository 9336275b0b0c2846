// Careless tasks for `secrets.journey.ts`.
import { Celeriac } from 'celeriac'
import { z } from 'zod'

const { env } = process
export const app = new Celeriac({
  broker: env['CELERIAC_TASK_BROKER_URL'] ?? '',
  backend: env['CELERIAC_RESULT_BACKEND'] ?? '',
  prefix: env['CELERIAC_QUEUE_PREFIX'] ?? '',
  history: { sample: 'all' },
  // The test sends invalid calls, and wants their failures now.
  waitForNewerWorker: 0,
})

const anything = z.tuple([]).rest(z.unknown())
const marker = 'harmlessmarker'

/** The history shortens long values, so the caller names one variable at a time. */
app.task(`${marker}.variable`, z.tuple([z.string(), z.boolean()]), ([name, fails], { logger }) => {
  const text = `${marker} ${env[name]}`
  logger.info({ text }, text)
  if (fails) throw new Error(text)
  return text
})

for (const [name, sensitive] of /** @type {const} */ ([
  ['plain', false],
  ['sensitive', true],
])) {
  app.task(
    `${name}.returns`,
    anything,
    async (args, context) => {
      await context.updateState('PROGRESS', { seen: JSON.stringify(args) })
      return { seen: JSON.stringify(args) }
    },
    { sensitive },
  )
  app.task(
    `${name}.fails`,
    anything,
    (args, context) => {
      const cause = new RangeError(`cannot use ${JSON.stringify(args)}`)
      if (context.request.retries === 0) context.retry({ countdown: 0, cause })
      throw new Error(`gave up on ${JSON.stringify(args)}`, { cause })
    },
    { sensitive },
  )
}

/** Its secret is in no argument, so only `sensitive` can hide it. */
app.task('sensitive.fetches', z.tuple([z.string()]), async ([url]) => (await fetch(url)).json(), {
  sensitive: true,
})

app.task('sensitive.strict', z.tuple([z.enum(['a', 'b'])]), () => null, { sensitive: true })

app.task('plain.fetches', z.tuple([z.string()]), async ([url]) => (await fetch(url)).json())

app.task('plain.refuses', z.tuple([z.string()]), ([text]) => {
  throw new Error(text)
})
