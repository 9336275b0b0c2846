import { execFileSync, spawnSync } from 'node:child_process'
import { expect, test } from 'vitest'
import { tarArchive, type TarEntry } from '../../src/tar-archive.ts'

async function archiveOf(entries: readonly TarEntry[]): Promise<Buffer> {
  async function* given() {
    yield* entries
  }
  const chunks: Uint8Array[] = []
  for await (const chunk of tarArchive(given())) chunks.push(chunk)
  return Buffer.concat(chunks)
}

const entry = (path: string, text: string): TarEntry => {
  const bytes = Buffer.from(text)
  return { path, size: bytes.length, content: text === '' ? [] : [bytes.subarray(0, 1), bytes.subarray(1)] }
}

/** Paths of exactly the lengths where the length of a header's own length grows are among them. */
const paths = [
  'a/plain.json',
  '模型/信用.json',
  'x'.repeat(100),
  ...[84, 85, 86, 87, 101, 983, 984, 985, 986].map((length) => `é${'d'.repeat(length - 2)}`),
  "quote'and blank",
]

test('tar reads every path and every byte', async () => {
  const archive = await archiveOf(paths.map((path, index) => entry(path, 'y'.repeat(index * 171))))
  expect(archive.length % 512).toBe(0)
  // GNU tar and BSD tar share no flag against escaped names, but both follow the locale. macOS decomposes accents.
  const env = { ...process.env, LC_ALL: process.platform === 'darwin' ? 'en_US.UTF-8' : 'C.UTF-8' }
  const runTar = (...args: string[]) => execFileSync('tar', args, { input: archive, env }).toString()
  const listed = runTar('-tf', '-').trimEnd().split('\n')
  expect(listed.map((path) => path.normalize())).toEqual(paths)
  for (const [index, path] of listed.entries())
    expect(runTar('-xOf', '-', path)).toBe('y'.repeat(index * 171))
})

test('the same files make the same archive', async () => {
  const once = await archiveOf([entry('a', 'text')])
  expect(await archiveOf([entry('a', 'text')])).toEqual(once)
})

test.each([
  ['grew', { path: 'a', size: 1, content: [Buffer.from('xy')] }],
  ['shrank', { path: 'a', size: 3, content: [Buffer.from('xy')] }],
  ['lost all of its 8 GiB', { path: 'a', size: 8 ** 11, content: [] }],
])('a file that %s ends the archive with an error', async (_what, given) => {
  await expect(archiveOf([given])).rejects.toMatchObject({ code: 'INTERNAL_ERROR' })
})

test('a file of 8 GiB is read only as far as the archive is, and closed when the reader leaves', async () => {
  const mebibyte = Buffer.alloc(2 ** 20)
  let read = 0
  let isClosed = false
  function* content() {
    try {
      for (; read < 8192; read++) yield mebibyte
    } finally {
      isClosed = true
    }
  }
  const start: Uint8Array[] = []
  for await (const chunk of tarArchive([{ path: 'large', size: 8 ** 11, content: content() }])) {
    if (chunk.length === mebibyte.length) break
    start.push(chunk)
  }
  expect(isClosed).toBe(true)
  expect(read).toBeLessThan(16)
  const listed = spawnSync('tar', ['-tvf', '-'], { input: Buffer.concat(start), encoding: 'utf8' })
  expect(listed.stdout).toMatch(/ 8589934592 .* large\n/)
})
