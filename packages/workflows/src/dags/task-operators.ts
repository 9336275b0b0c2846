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
  const first = deps.hasTaskBroker === true ? operators.find(({ task }) => task !== undefined) : undefined
  if (first === undefined) return []
  const message =
    deps.broker?.isDurable === false
      ? `task operators do not use the task broker, and no worker can join the engine's in-memory broker, so ${first.id} ` +
        'cannot run; restart celeriac standalone with CELERIAC_AMQP_URL set to a RabbitMQ, and start a worker with --amqp-url'
      : `task operators are sent through the engine's RabbitMQ, not CELERIAC_TASK_BROKER_URL, so ${first.id} ` +
        'waits until a worker serves its queue there; start one with --amqp-url'
  return [
    {
      ...fieldProblem(`dag.operator_details.${first.id}.task`, message),
      severity: 'warning',
      operator_id: first.id,
    },
  ]
}
