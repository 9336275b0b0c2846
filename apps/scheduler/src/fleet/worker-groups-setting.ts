import { connectionNameForm, isConnectionName, type WorkerGroup } from '@celeriac/core'
import { cpuForm, isLabelText, labelForm, memoryForm, memoryMibOf, milliCpuOf } from '@celeriac/dag'
import { optionalSetting } from '@celeriac/runtime'
import { z } from 'zod'

const amount = (read: (value: unknown) => number | null, form: string): z.ZodType<number> =>
  z.preprocess(read, z.number({ error: `must be ${form}` }).positive({ error: `must be ${form}` }))

const label = z.string().refine(isLabelText, { error: `must have ${labelForm}` })
const connection = z.string().refine(isConnectionName, { error: `must have ${connectionNameForm}` })

const groupSchema = z.strictObject({
  executors: z.array(z.string().min(1)).default(['local']),
  concurrency: z.int().positive(),
  cpus: amount(milliCpuOf, cpuForm),
  memory: amount(memoryMibOf, memoryForm),
  gpus: z.int().nonnegative().default(0),
  labels: z.record(label, label).default({}),
  connections: z.array(connection).default([]),
})

function parseIfText(given: unknown): unknown {
  try {
    return typeof given === 'string' ? JSON.parse(given) : given
  } catch {
    return null
  }
}

const form = '{"name": {"executors", "concurrency", "cpus", "memory", "gpus", "labels", "connections"}}'

const groupsSchema = z
  .preprocess(parseIfText, z.record(z.string(), z.unknown(), { error: `must be JSON of the form ${form}` }))
  .transform((given, context) =>
    Object.entries(given).flatMap(([name, definition]): WorkerGroup[] => {
      const { data, error } = groupSchema.safeParse(definition)
      for (const { path, message } of error?.issues ?? [])
        context.addIssue(`${[name, ...path].join('.')}: ${message}`)
      if (data === undefined) return []
      const { executors, concurrency, cpus: milliCpu, memory: memoryMib, gpus: gpu, labels } = data
      const connections = data.connections.map((each) => each.toLowerCase())
      return [{ name, executors, concurrency, capacity: { milliCpu, memoryMib, gpu, labels }, connections }]
    }),
  )

export const workerGroupsSetting = optionalSetting<readonly WorkerGroup[]>({
  type: groupsSchema,
  env: 'CELERIAC_WORKER_GROUPS',
  description: `Groups of workers that an autoscaler starts on demand, as JSON of the form ${form}. Operators wait for a group that has no worker yet. Use the same value for all schedulers. Default: none.`,
})
