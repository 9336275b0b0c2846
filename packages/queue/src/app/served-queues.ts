import type { CeleriacOptions } from './app-options.ts'
import type { DeclaredTasks } from './declared-tasks.ts'
import { compileRoutes } from './routes.ts'

/** Lists the default queue and those of the declared tasks. Queues that only other programs' tasks use are left out. */
export function listServedQueues(
  options: CeleriacOptions,
  defaultQueue: string,
  tasks: DeclaredTasks,
): string[] {
  const routeOf = compileRoutes(options.routes ?? {})
  const findRouted = (task: string): readonly string[] => {
    try {
      const { queue, exchange, routing_key: key } = routeOf({ task, args: [], kwargs: {} }) ?? {}
      if (typeof queue === 'string') return [queue]
      if (!exchange) return key ? [key] : []
      return (options.queues ?? [])
        .filter((each) => each.exchange?.name === exchange)
        .filter(
          (each) => each.exchange?.type === 'fanout' || isBound(each.routingKey ?? each.name, key ?? ''),
        )
        .map(({ name }) => name)
    } catch {
      // A routing function may need the arguments of a call.
      return []
    }
  }
  const names = tasks.names().flatMap((name) => tasks.find(name)?.declared.queue ?? findRouted(name))
  return [...new Set([defaultQueue, ...names])]
}

/** In the binding of a topic exchange, `*` stands for one word and `#` for any number. */
function isBound(binding: string, key: string): boolean {
  const words = binding
    .split('.')
    .map(
      (word) =>
        ({ '*': String.raw`\.[^.]*`, '#': String.raw`(?:\..*)?` })[word] ??
        `\\.${word.replaceAll(/\W/g, String.raw`\$&`)}`,
    )
  return new RegExp(`^${words.join('')}$`).test(`.${key}`)
}
