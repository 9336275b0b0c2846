import { expect, test } from 'vitest'
import { readFairSchedulerFile } from '../../src/pools/fair-scheduler-file.ts'

test("pools are read with Spark's defaults, and what is left out is named", () => {
  const xml = `<?xml version="1.0"?>
<!-- <pool name="old"/> -->
<allocations>
  <pool name="production">
    <schedulingMode> Fair </schedulingMode><weight><![CDATA[3]]></weight><minShare>2</minShare>
  </pool>
  <pool name="test"><weight/><minshare>4</minshare></pool>
</allocations>`
  expect(readFairSchedulerFile(xml)).toEqual({
    changes: [
      { name: 'production', mode: 'fair', weight: 3, minShare: 2 },
      { name: 'test', mode: 'fifo', weight: 1, minShare: 0 },
    ],
    warnings: [`line 7: "minshare" is not a Spark pool setting and is ignored`],
  })
})

test.each([
  ['<pool/>', 'a pool needs a name'],
  ['<pool name="a b"/>', 'the name of a pool has'],
  ['<pool name="a"/><pool name="a"/>', 'the pool a is defined twice'],
  ['<pool name="a"><pool name="b"/></pool>', 'a pool cannot be nested inside a pool'],
  ['<pool name="a"><weight>0</weight></pool>', 'weight must be a number'],
  ['<pool name="a"><minShare>0x10</minShare></pool>', 'minShare must be a whole number'],
  ['<pool name="a"><schedulingMode>NONE</schedulingMode></pool>', 'schedulingMode must be FIFO or FAIR'],
  ['<pool name="a">', 'this is not well-formed XML'],
  ['<pool name="&own;"/>', 'this is not well-formed XML'],
  ['<queue name="a"/>', 'the file has no <pool'],
])('%s is refused with its line', (inner, message) => {
  expect(() => readFairSchedulerFile(`<allocations>\n${inner}</allocations>`)).toThrow(`line 2: ${message}`)
})
