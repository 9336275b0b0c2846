import { expect, test } from 'vitest'
import { setSetting } from '../../src/document/commands/index.ts'
import { readDocument } from '../../src/document/document.ts'
import { changeText } from '../../src/document/text-document.ts'
import { opened } from './documents.ts'

const text = `dag:
  operator_rels: {}
  operator_details:
    join:
      algo_name: spark_sql
      resources: { cpu: 32, memory: 8GiB }
      conf:
        spark.sql.shuffle.partitions: 400 # one for each core
        spark.executor.cores: 4
`

test('changing one Spark property keeps the others, their comments and the size', () => {
  const before = opened(text)
  const value = { 'spark.sql.shuffle.partitions': 400, 'spark.executor.cores': 8 }
  const { data } = setSetting(readDocument(before.data), { ids: ['join'], setting: 'conf', value })
  expect(changeText(before, data).document.text).toBe(text.replace('cores: 4', 'cores: 8'))
})
