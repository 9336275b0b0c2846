// The example's tasks, and one that gives the dashboard a retry, a delay and a wait for a rate limit.
import { z } from 'zod'
import { app } from '../../../examples/plain-tasks/tasks.js'

export { app }

app.task(
  'tasks.stumble',
  z.tuple([]),
  (_args, context) => (context.request.retries === 0 ? context.retry({ countdown: 0.01 }) : null),
  { rate: { limit: '2/s' } },
)
