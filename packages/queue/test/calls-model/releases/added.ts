import { declareTasks } from './tasks.ts'

/** The journal of a call with an even number shows nothing new until its sleep is over. */
async function flow(ctx, effect, { n, sleepS }) {
  if (n % 2 === 1) await ctx.step('hold', effect('hold'))
  await ctx.step('create', effect('user'))
  await ctx.sleep('pause', sleepS)
  await ctx.step('release', effect('release'))
}

export const added = (world) => declareTasks(world, { names: ['t0', 't1', 'after'], flow })
