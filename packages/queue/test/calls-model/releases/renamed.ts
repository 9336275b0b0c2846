import { declareTasks } from './tasks.ts'

export async function flow(ctx, effect, { n, sleepS }) {
  if (n % 2 === 1) await ctx.step('hold', effect('hold'))
  await ctx.step('register', effect('user'))
  await ctx.sleep('pause', sleepS)
  await ctx.step('release', effect('release'))
}

/** Its author forgot to declare the step's former name. */
export const renamed = (world) => declareTasks(world, { names: ['t0', 't1', 'after'], flow })
