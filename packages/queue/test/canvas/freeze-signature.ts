import {
  freezeNode,
  nodeFromDict,
  nodeToDict,
  type CanvasContext,
  type CanvasPlan,
  type SignatureDict,
} from '@celeriac/celery'

/** Does what `signature.freeze()` does in Celery. */
export function freezeSignature(
  signature: SignatureDict,
  context: CanvasContext,
  taskId?: string,
): { readonly signature: SignatureDict; readonly result: CanvasPlan['result'] } {
  const { node, result } = freezeNode(nodeFromDict(signature), { taskId }, context)
  return { signature: nodeToDict(node), result: result.toTuple() }
}
