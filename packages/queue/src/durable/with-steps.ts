import type { MiddlewareStack } from '../app/middleware.ts'
import type { RegisteredTask } from '../worker/plain/app/registered-task.ts'
import type { TaskContext } from '../worker/plain/app/task-context.ts'
import type { DurableTask, HandlerSteps as Steps, InputReader } from './handler-steps.ts'

/** Wraps a durable handler, inside its middleware. A program that only calls the task never loads the steps. */
export function withSteps<Result>(
  handler: (args: never, context: TaskContext) => Result | Promise<Result>,
  { name, options }: Pick<RegisteredTask, 'name' | 'options'>,
  middleware: MiddlewareStack | null,
): (input: InputReader, context: TaskContext) => Promise<Result> {
  let loaded: Promise<{ readonly HandlerSteps: typeof Steps }> | undefined
  return async (input, context) => {
    const { HandlerSteps } = await (loaded ??= import('./handler-steps.ts'))
    const prepare: DurableTask['prepare'] = async (signature) =>
      middleware?.call(signature, {}, context.request, async (wrapped) => wrapped) ?? signature
    const steps = new HandlerSteps({ name, prepare, options }, context)
    return (await steps.run(input, handler)) as Result
  }
}
