import { execFile } from 'node:child_process'
import { readdir, readFile, writeFile } from 'node:fs/promises'
import { basename, join } from 'node:path'
import { promisify } from 'node:util'
import { gunzipSync, gzipSync } from 'node:zlib'
import { beforeAll, expect, test } from 'vitest'
import { inProcessCli } from '../../support/in-process-cli.ts'
import type { Platform } from '../../support/platform.ts'
import { root } from '../../support/processes.ts'
import { closeTheLoop } from './live-error.ts'

const long = '9007199254740993'
const rows = [
  ['7.0', '1.5'],
  ['007', '2'],
  [long, '3.25'],
  ['7', 'soon'],
  ['nobody', '4'],
]
const csv = `order,minutes\n${rows.join('\n')}\n`
const json = `[{"key":7.0,"label":1.5},{"key":"007","label":"2"},{"key":${long},"label":3.25},{"key":7,"label":"soon"},{"key":"nobody","label":4}]`
let platform: Platform

const post = (path: string, body: string) =>
  platform.api.json('POST', `/api/v1/models/delivery/${path}`, body, 'application/json')

async function sendFile(content: string | Buffer) {
  const file = join(platform.scratchDir, 'labels')
  await writeFile(file, content)
  const { stdout, stderr } = await inProcessCli(platform, 'models', 'labels', 'delivery', file, '--json')
  return stdout.includes('"stored"') ? JSON.parse(stdout) : stdout + stderr
}

async function toParquet(): Promise<Buffer> {
  const code =
    'import io, sys, pyarrow.csv as c, pyarrow.parquet as p; p.write_table(c.read_csv(io.BytesIO(sys.argv[1].encode())), sys.stdout.buffer)'
  const python = process.env['CELERIAC_PYTHON'] ?? join(root, '.venv', 'bin', 'python')
  return (await promisify(execFile)(python, ['-c', code, csv], { encoding: 'buffer' })).stdout
}

export function exerciseLabels(use: () => Platform): void {
  beforeAll(() => void (platform = use()))

  test('the example measures the error that its caller sees, and retrains on the log', () =>
    closeTheLoop(platform))

  test.each([
    ['a request', () => post('labels', `{"labels":${json}}`)],
    ['a JSON file', () => sendFile(json)],
    ['gzipped CSV', () => sendFile(gzipSync(csv))],
    ['Parquet', async () => sendFile(await toParquet())],
    [
      'a German spreadsheet',
      () => sendFile(`\ufeffOrder;Minuten\r\n7;1,5\r\n007;2\r\n${long};3,25\r\n7;bald\r\nnobody;4\r\n;\r\n`),
    ],
    ['UTF-16 with tabs', () => sendFile(Buffer.from(`\ufeff${csv.replaceAll(',', '\t')}`, 'utf16le'))],
  ])('labels in %s keep their keys, and bad rows lose no others', async (_form, send) => {
    await post('predict?strict=true', `{"columns":["order","km"],"rows":[[7,1],["007",1],[${long},1]]}`)
    expect(await send()).toMatchObject({
      stored: 4,
      rejected_rows: [{ row: 4, key: '7' }],
      unknown_keys: ['nobody'],
    })
    const files = await readdir(platform.dataDir, { recursive: true })
    const newest = files
      .filter((file) => basename(file).startsWith('labels-'))
      .toSorted()
      .at(-1)
    const lines = gunzipSync(await readFile(join(platform.dataDir, newest)))
      .toString()
      .trim()
      .split('\n')
    expect(lines.map((line) => JSON.parse(line)).map(({ key, label }) => [key, label])).toEqual([
      ['7', 1.5],
      ['007', 2],
      [long, 3.25],
      ['nobody', 4],
    ])
  })

  test('a wrong column is named together with the right ones', async () => {
    expect(await sendFile('order,a,b\n1,2,3\n')).toMatch(/no column .*label[^]*--label/)
    const { stderr } = await inProcessCli(platform, 'models', 'log', 'delivery', '--input', 'miles')
    expect(stderr).toMatch(/choose among km[^]*no input "miles"/)
  })
}
