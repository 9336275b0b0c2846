/** Gives the samples of the backlog by `gauge queue`, such as `messages celery`. */
export const readGauges = (text: string, prefix = ''): Record<string, number> =>
  Object.fromEntries(
    [...text.matchAll(/^celeriac_task_queue_(\w+)\{queue="(.*)"\} (.+)$/gm)].map(
      ([, name, queue = '', value]) => [`${name} ${queue.slice(prefix.length)}`, Number(value)],
    ),
  )
