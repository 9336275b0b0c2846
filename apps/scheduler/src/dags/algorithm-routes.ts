import { algorithmListSchema, algorithmsQuerySchema } from '@celeriac/contracts'
import { portCoercions, writeSchemaModule, type AlgorithmCatalog } from '@celeriac/dag'
import { pipeline } from 'node:stream'
import { setImmediate as nextTurn } from 'node:timers/promises'
import { createGzip } from 'node:zlib'
import { defineRoute, type Route } from '../http/route.ts'

export interface AlgorithmDeps {
  readonly algorithms: AlgorithmCatalog
  readonly hasComputePlatform: () => boolean
}

const exampleAlgorithm = {
  algo_name: 'algo_local_select_columns',
  cn_name: '选择列',
  en_name: 'Select columns',
  category: 'preprocess',
  cn_category: '数据预处理',
  description: 'Keeps, drops, renames and orders columns.',
  cn_description: '保留、删除、重命名列并调整顺序。',
  executor: 'local',
  inputs: [{ index: 0, name: 'table', cn_name: '输入表', type: ['Table'], required: true, multiple: false }],
  outputs: [{ index: 0, name: 'table', cn_name: '输出表', type: 'Table' }],
  params: { type: 'object', properties: { include: { type: 'array', items: { type: 'string' } } } },
}

export const algorithmRoutes: readonly Route<AlgorithmDeps>[] = [
  defineRoute('GET /api/v1/algorithms', {
    operationId: 'listAlgorithms',
    reads: 'shared',
    summary: 'The manifests of all algorithms: ports, parameters with defaults, names.',
    access: 'viewer',
    query: algorithmsQuerySchema,
    answers: { 200: { description: 'All manifests, by name', schema: algorithmListSchema } },
    examples: {
      Algorithm: exampleAlgorithm,
      AlgorithmList: { items: [exampleAlgorithm], port_coercions: portCoercions },
    },
    handle: ({ query }, { algorithms, hasComputePlatform }) => ({
      status: 200,
      body: {
        items: algorithms
          .all()
          .filter((manifest) => query.all || !manifest.hidden)
          .map((manifest) => ({ ...manifest, plain_name: algorithms.plainName(manifest.algo_name) })),
        port_coercions: portCoercions,
        has_compute_platform: hasComputePlatform(),
      },
    }),
  }),
  defineRoute('GET /api/v1/algorithms/validators.js', {
    operationId: 'getAlgorithmValidators',
    reads: 'shared',
    summary: 'The compiled parameter schemas, for the console. The content may change in any release.',
    access: 'viewer',
    answers: { 200: { description: 'A JavaScript module', contentType: 'text/javascript' } },
    handle: ({ headers: asked }, { algorithms }) => {
      const headers = { 'content-type': 'text/javascript; charset=utf-8', vary: 'accept-encoding' }
      const code = streamValidators(algorithms)
      if (!asked['accept-encoding']?.includes('gzip')) return { status: 200, headers, stream: code }
      // A failure reaches the reader through the compressor.
      const stream = pipeline(code, createGzip(), () => undefined)
      return { status: 200, headers: { ...headers, 'content-encoding': 'gzip' }, stream }
    },
  }),
]

/** The first request compiles every schema, so other work gets a turn between them. */
async function* streamValidators(algorithms: AlgorithmCatalog): AsyncGenerator<string> {
  for (const piece of writeSchemaModule(algorithms.all())) {
    yield piece
    await nextTurn()
  }
}
