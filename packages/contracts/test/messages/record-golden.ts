// `npm run golden -- COMMIT` records the messages of this checkout, and what it reads from them.
import { writeFileSync } from 'node:fs'
import { writtenInFull } from './full-messages.ts'
import { decodeAll } from './golden-messages.ts'

const [commit] = process.argv.slice(2)
if (commit === undefined) throw new Error('name the commit of the release: npm run golden -- COMMIT')
const files = { [commit]: writtenInFull, [`${commit}.read`]: decodeAll(writtenInFull) }
for (const [name, content] of Object.entries(files))
  writeFileSync(new URL(`golden/${name}.json`, import.meta.url), `${JSON.stringify(content, null, 2)}\n`, {
    flag: 'wx',
  })
