import { expect, test } from 'vitest'
import { judgeVersions } from '../../src/dc/connect/connect-versions.ts'

const judge = (spark: string) =>
  judgeVersions({ spark, java: '17', client: '4.3.0', python: '3.11.7', executable: '/py', packages: {} })
    .filter(({ verdict }) => verdict !== 'ok')
    .map(({ verdict, step, advice }) => `${verdict} ${step}: ${advice}`)

test('a client of the same minor version passes', () => {
  expect(judge('4.3.2-vendor-1')).toEqual([])
})

test("another client is reported with the command that installs the server's", () => {
  expect(judge('4.0.5')).toEqual([
    expect.stringMatching(
      /^warning packages: .*celeriac setup --spark-connect 4\.0 .*pyspark-client==4\.0\.\*/,
    ),
  ])
})

test('a server for which there is no client fails', () => {
  expect(judge('3.5.10')).toEqual([expect.stringMatching(/^failed session: .*Spark 4\.0 or newer/)])
})
