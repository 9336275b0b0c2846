import { execFileSync } from 'node:child_process'
import { expect, it } from 'vitest'
import { curlText, pythonText } from '../../src/models/request-text.ts'

const request = {
  server: 'http://localhost:8780',
  model: "it's a model",
  version: 2,
  rows: [{ name: `O'Neill "\u{1F33F}" $(id)`, age: 41, member: true, left: null }],
}

it('writes a command whose arguments a shell gives on as they are', () => {
  const printed = execFileSync('sh', ['-c', curlText(request).replace(/^curl/, String.raw`printf '%s\n'`)], {
    encoding: 'utf8',
    env: { CELERIAC_API_TOKEN: 'secret' },
  })
  const [address, , header, , , , body] = printed.split('\n')
  expect(address).toBe("http://localhost:8780/api/v1/models/it's%20a%20model/predict?version=2")
  expect(header).toBe('Authorization: Bearer secret')
  expect(JSON.parse(body ?? '')).toEqual({ rows: request.rows })
})

it('writes Python literals', () => {
  const text = pythonText(request)
  expect(text).toContain('"member": True')
  expect(text).toContain('"left": None')
  expect(text).toContain('os.environ["CELERIAC_API_TOKEN"]')
})
