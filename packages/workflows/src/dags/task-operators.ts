import { prefersTaskBroker } from '@celeriac/broker'
import type { ProblemView } from '@celeriac/contracts'
import type { DagPlan } from '@celeriac/core'
import { fieldProblem } from '@celeriac/runtime/http'

export interface TaskOperatorDeps {
  /** Plain tasks use another broker than the engine. */
  readonly hasTaskBroker?: boolean
  /** The engine's broker. */
  readonly broker?: { readonly isDurable: boolean }
}

/** Only warns, because a further worker may serve the task on the engine's broker. */
export function checkTaskOperators({ operators }: DagPlan, deps: TaskOperatorDeps): ProblemView[] {
  const first = operators.find(
    ({ task }) => task !== undefined && !prefersTaskBroker(task, deps.broker ?? {}),
  )
  if (first === undefined || deps.hasTaskBroker !== true) return []
  const message =
    `${first.id} is sent through the engine's RabbitMQ, and waits until a worker serves its queue there; ` +
    'give it broker: tasks to use CELERIAC_TASK_BROKER_URL, or start a worker with --amqp-url'
  return [
    {
      ...fieldProblem(`dag.operator_details.${first.id}.task`, message),
      severity: 'warning',
      operator_id: first.id,
    },
  ]
}
