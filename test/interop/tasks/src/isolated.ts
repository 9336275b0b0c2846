/** Kept apart from the other tasks, because a worker that has this one starts a child process for each slot. */
import { z } from 'zod'
import { app } from './app.ts'

/** Listens to nothing: its process must be killed. */
app.task(
  'tasks.spin',
  z.object({}),
  () => {
    for (;;);
  },
  { isolation: 'process', trackStarted: true },
)
