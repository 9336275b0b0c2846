import { expect, test } from 'vitest'
import { sparkClientRequirement } from '../../src/python/spark-client.ts'

test('a minor version stands for its latest client, and a full one for itself', () => {
  expect(sparkClientRequirement('4.0')).toBe('pyspark-client==4.0.*')
  expect(sparkClientRequirement('4.1.2')).toBe('pyspark-client==4.1.2')
})

test.each(['3.5', '4', 'latest', '4.0 other', ''])('"%s" is refused', (version) => {
  expect(() => sparkClientRequirement(version)).toThrow('there is no Spark Connect client')
})
