import { resourcesJson } from '@celeriac/contracts/messages'
import type { JsonObject, OperatorAttempt } from '@celeriac/core'

/** An attempt as Python reads it: the kwargs of `celeriac.run_operator`. */
export const operatorTaskOf = (attempt: OperatorAttempt): JsonObject => ({
  run_id: attempt.runId,
  operator_id: attempt.operatorId,
  attempt: attempt.attempt,
  attempt_id: attempt.attemptId,
  algo_name: attempt.algoName,
  params: attempt.params,
  ...(attempt.paramsForm && { params_form: attempt.paramsForm }),
  inputs: attempt.inputs,
  output_prefix: attempt.outputPrefix,
  artifact_root: attempt.artifactRoot,
  datasets: attempt.datasets,
  ...(attempt.context !== undefined && { context: attempt.context }),
  ...(attempt.workKey === undefined ? {} : { work_key: attempt.workKey }),
  ...(attempt.work && { work: attempt.work }),
  ...(attempt.isDryRun && { is_dry_run: true }),
  ...(attempt.cache && { cache: attempt.cache }),
  ...(attempt.viewPorts && { view_ports: attempt.viewPorts }),
  ...(attempt.grant && { grant: { milli_cpu: attempt.grant.milliCpu, gpus: attempt.grant.gpus } }),
  ...(attempt.resources && { resources: resourcesJson(attempt.resources) }),
  ...(attempt.trace && { trace_context: attempt.trace }),
  ...(attempt.owner && { owner: attempt.owner }),
  ...(attempt.connections && { connections: attempt.connections }),
  ...(attempt.sensitiveInputs && { sensitive_inputs: attempt.sensitiveInputs }),
  ...(attempt.spark === undefined ? {} : { spark: attempt.spark }),
  ...(attempt.conf && { conf: attempt.conf }),
  ...(attempt.preview && { preview: attempt.preview }),
  ...(attempt.tableQuery && { table_query: attempt.tableQuery }),
  ...(attempt.materialize === undefined ? {} : { materialize: attempt.materialize }),
})
