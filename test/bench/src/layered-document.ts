import { randomUUID } from 'node:crypto'

/** A document as a generator of DAGs would write it: layers of 50, each operator fed by one of the layer above. */
export function layeredDocument(size: number): string {
  const list = Array.from({ length: size }, (_, index) => `operator_${index}`)
  const rels: Record<string, object[]> = {}
  const details: Record<string, object> = {}
  for (const [index, id] of list.entries()) {
    details[id] = {
      algo_name: 'algo_local_pass_through',
      data_type: '本地python',
      cn_name: `算子 ${index}`,
      coordinate: { x: index, y: 1 },
      params: {},
    }
    if (index >= 50)
      (rels[`operator_${index - 50}`] ??= []).push({ target: id, source_index: 0, target_index: 0 })
  }
  return JSON.stringify(
    {
      name: `large-${randomUUID()}`,
      dag: { operator_list: list, operator_rels: rels, operator_details: details },
    },
    null,
    1,
  )
}
