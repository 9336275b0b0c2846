import {
  maxPredictTimeoutS,
  modelSignatureSchema,
  predictTimeoutSchema,
  type ModelSignature,
} from '@celeriac/contracts'
import type { ModelVersionRecord } from '@celeriac/core'
import type {
  ModelAddress,
  PredictAnswer,
  PredictQuery,
  PredictService,
} from '../../gateway/predict-service.ts'
import { LargeBody } from '../large-body.ts'
import { Problems } from '../../rows/problems.ts'
import { openBody, type AskedRows } from '../read-large.ts'
import type { BodyHead } from '../../rows/read-rows.ts'
import { encodeAnswer, type EncodedAnswer } from './encode-answer.ts'
import type { InferCall } from './infer-body.ts'
import { outputTensors } from './output-tensors.ts'
import { rowsOfTensors } from '../../rows/rows-of-tensors.ts'
import { readTensors } from '../../rows/tensors.ts'

/** The rest of what the gateway wants to know. `deadlineFor` takes the seconds that the body allows, if it does. */
export interface InferCircumstances extends Pick<
  PredictQuery,
  'stickyKey' | 'signal' | 'strict' | 'requestId'
> {
  readonly deadlineFor: (timeoutS: number | undefined) => number
}

/**
 * One `infer`: tensors → rows → predictions → tensors. Throws what {@link PredictService.predict} throws, and
 * VALIDATION_BODY_INVALID with every problem of the tensors.
 */
export async function infer(
  address: ModelAddress,
  call: InferCall | LargeBody<InferCall>,
  { deadlineFor, ...rest }: InferCircumstances,
  predictions: PredictService,
): Promise<{ readonly answer: PredictAnswer; readonly encoded: EncodedAnswer }> {
  const problems = new Problems()
  const readSmall = async ({ request: { inputs, ...head }, binary }: InferCall): Promise<AskedRows> => {
    checkHead(head, problems)
    const tensors = readTensors(inputs, binary, problems)
    problems.throwIfAny('the tensors cannot be read')
    const { signature, key } = await predictions.describe(address)
    const asked = rowsOfTensors(tensors, signature, problems, key)
    problems.throwIfAny('the tensors do not match the model')
    return { head, asked }
  }
  const place = { address, deadlineAt: deadlineFor(maxPredictTimeoutS) }
  const { head: request, asked } = await openBody(call, readSmall, place, predictions)
  if (call instanceof LargeBody) checkHead(request, problems)
  problems.throwIfAny('the request uses an unsupported feature')
  const deadlineAt = deadlineFor(timeoutSOf(request, problems))
  const answer = await predictions.predict({ deadlineAt, ...address, ...rest, ...asked })
  const { name, version, deployment } = answer.model
  const signature = ownOutputs(answer.model) ?? (await predictions.describe(address)).signature
  const outputs = outputTensors(answer.predictions, { signature, deployment }, request.outputs)
  const said = {
    model_name: name,
    model_version: String(version),
    ...(request.id === undefined || request.id === null ? {} : { id: request.id }),
    // Parameters hold no lists.
    parameters: {
      route: answer.route,
      ...(answer.warnings && { warnings: JSON.stringify(answer.warnings) }),
    },
  }
  return { answer, encoded: encodeAnswer(said, outputs, request) }
}

/** A canary may have other outputs than the version that was described. Inputs are not looked at: they may be thousands. */
function ownOutputs({ deployment }: ModelVersionRecord): Pick<ModelSignature, 'outputs'> | undefined {
  const signature = deployment['signature'] as { readonly outputs?: unknown } | null | undefined
  const outputs = modelSignatureSchema.shape.outputs.safeParse(signature?.outputs)
  return outputs.success ? { outputs: outputs.data } : undefined
}

function checkHead(head: BodyHead, problems: Problems): void {
  timeoutSOf(head, problems)
  refuseUnknownWishes(head, problems)
}

/** Triton's parameter: microseconds. 0 stands for none. */
function timeoutSOf({ parameters }: BodyHead, problems: Problems): number | undefined {
  const given = parameters?.['timeout']
  if (given === undefined || given === 0) return undefined
  const seconds = typeof given === 'number' ? given / 1_000_000 : NaN
  if (predictTimeoutSchema.safeParse(seconds).success) return seconds
  problems.add('parameters.timeout', 'expected microseconds, from 1000 to 60000000')
  return undefined
}

/** What would be answered otherwise than it is asked for. */
function refuseUnknownWishes({ outputs }: BodyHead, problems: Problems): void {
  for (const [index, { parameters }] of (outputs ?? []).entries())
    for (const name of ['classification', 'shared_memory_region'])
      if (parameters?.[name] !== undefined)
        problems.add(`outputs[${index}].parameters.${name}`, 'is not offered')
}
