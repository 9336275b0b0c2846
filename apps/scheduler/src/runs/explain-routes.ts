import {
  explainRunQuerySchema,
  operatorExplanationSchema,
  runExplanationSchema,
  type OperatorExplanationView,
} from '@celeriac/contracts'
import { AppError, isFinalRunState, isFinalTaskState } from '@celeriac/core'
import {
  explainRun,
  explainTask,
  type Reason,
  type TaskExplanation,
  type Facts,
  gatherFacts,
  type GatherDeps,
} from '@celeriac/engine'
import { isoOf } from '@celeriac/runtime'
import { runNotFound } from '@celeriac/workflows'
import { defineRoute, type Route } from '../http/route.ts'
import { requireRunId } from './operator-task.ts'
import { operatorParams, runParams } from '../http/path-params.ts'

export const explainRoutes: readonly Route<GatherDeps>[] = [
  defineRoute('GET /api/v1/runs/{id}/explain', {
    operationId: 'explainRun',
    reads: 'run',
    summary: 'Explains why a run and each of its unfinished operators are in their current state.',
    description: "Based on stored state and on this scheduler's view of the workers.",
    access: 'viewer',
    params: runParams,
    query: explainRunQuerySchema,
    answers: { 200: { description: 'The explanation', schema: runExplanationSchema } },
    errors: ['NOT_FOUND_RUN'],
    async handle({ params, query }, deps) {
      const facts = await factsOf(params.id, deps)
      const { state, summary, reasons, next } = explainRun(facts)
      const ordinals = ordinalsOfInterest(facts)
      const shown = ordinals.slice(0, query.limit)
      return {
        status: 200,
        body: {
          run_id: params.id,
          as_of: isoOf(facts.now),
          state,
          summary,
          reasons: reasons.map(reasonView),
          next,
          operators: shown.map((ordinal) => taskExplanationView(explainTask(facts, ordinal))),
          left_out: ordinals.length - shown.length,
        },
      }
    },
  }),
  defineRoute('GET /api/v1/runs/{id}/operators/{operator}/explain', {
    operationId: 'explainOperator',
    reads: 'run',
    summary: 'Explains why an operator task is in its current state, and what it is waiting for.',
    description: "Based on stored state and on this scheduler's view of the workers.",
    access: 'viewer',
    params: operatorParams,
    answers: { 200: { description: 'The explanation', schema: operatorExplanationSchema } },
    errors: ['NOT_FOUND_RUN', 'NOT_FOUND_OPERATOR'],
    async handle({ params }, deps) {
      const facts = await factsOf(params.id, deps, params.operator)
      const operator = facts.run.plan.operators.find(({ id }) => id === params.operator)
      if (operator === undefined)
        throw new AppError('NOT_FOUND_OPERATOR', 'the run has no such operator', {
          details: { run_id: params.id, operator_id: params.operator },
        })
      const body: OperatorExplanationView = {
        run_id: params.id,
        as_of: isoOf(facts.now),
        ...taskExplanationView(explainTask(facts, operator.ordinal)),
      }
      return { status: 200, body }
    },
  }),
]

async function factsOf(runId: string, deps: GatherDeps, operatorId?: string): Promise<Facts> {
  requireRunId(runId)
  const facts = await gatherFacts(runId, deps, operatorId)
  if (facts === null) throw runNotFound(runId)
  return facts
}

function ordinalsOfInterest({ run }: Facts): readonly number[] {
  const isOver = isFinalRunState(run.head.state)
  return run.tasks
    .filter(({ state, item }) => !item && (isOver ? state !== 'succeeded' : !isFinalTaskState(state)))
    .map(({ ordinal }) => ordinal)
}

const reasonView = ({ code, message, details }: Reason) => ({ code, message, details: { ...details } })

const taskExplanationView = (explanation: TaskExplanation) => ({
  operator_id: explanation.operatorId,
  state: explanation.state,
  attempt: explanation.attempt,
  summary: explanation.summary,
  reasons: explanation.reasons.map(reasonView),
  next: explanation.next,
})
