/** The declarations that all releases share. Only the helper function `flow` and the schema differ between them. */
import { z } from 'zod'

const byKey = ({ key }) => key
const limitOptions = {
  none: {},
  concurrency: { concurrency: { key: byKey, max: 2 } },
  rate: { rate: { key: byKey, limit: '1/s' } },
  ordered: { concurrency: { key: byKey, max: 1, ordered: true } },
  unique: { unique: { key: byKey, for: 0 } },
  debounce: { debounce: { key: byKey, wait: 1 } },
}

export function declareTasks(world, { isFirst = false, names, flow, durableOptions = {} }) {
  const { app, calls, see, work } = world
  const schema = z.object({
    key: z.string(),
    n: z.int(),
    ref: z.string().default(world.newRef),
    until: z.number().refine((until) => until > world.now()),
    address: z.object({ city: z.string(), ...(!isFirst && { zip: z.string().optional() }) }),
    [isFirst ? 'legacy' : 'modern']: z.string().optional(),
  })
  const handle = async ({ n, ref, modern, address: { zip } }, ctx) => {
    const { id, headers } = ctx.request
    const time = headers.celeriac_call.split(' ')[0]
    await see('run', { n, id, ref, modern, zip, tenant: headers.tenant, time })
    const { spec, sleepS } = calls[n]
    if (!spec.isDurable) return work(n, { n, id }).then(() => n)
    const effect = (name: string) => (step) => see('step', { n, id, name, key: step.key })
    await flow(ctx, effect, { n, sleepS })
    const retries = spec.stepRetries
    await ctx.step('charge', ({ key }) => work(n, { n, id, key }), retries > 0 ? { retries } : undefined)
    await ctx.sleep('rest', 1)
    await ctx.step('mail', effect('mail'))
    return n
  }
  const onFailure = ({ n }, error, { request }) =>
    see('onFailure', { n, id: request.id, error: error.message })
  const declare = ({ name, limit, isDurable: durable, maxRetries, hasTags }) =>
    app.task(name, schema, handle, {
      ...limitOptions[limit],
      ...(durable && { durable, ...durableOptions }),
      ...(maxRetries > 0 && { retryBackoff: 1, retryJitter: false, maxRetries }),
      ...(hasTags && { tags: ({ n }) => [`call:${n}`] }),
      onFailure,
    })
  return new Map(
    world.tasks.filter(({ name }) => names.includes(name)).map((spec) => [spec.name, declare(spec)]),
  )
}
