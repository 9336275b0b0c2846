import { declareTasks } from './tasks.ts'

async function flow(ctx, effect, { sleepS }) {
  await ctx.step('create', effect('user'))
  await ctx.sleep('pause', sleepS)
}

export const first = (world) => declareTasks(world, { isFirst: true, names: ['t0', 't1', 'before'], flow })
