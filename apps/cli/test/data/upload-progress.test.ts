import { expect, test, vi } from 'vitest'
import { progressLine, uploadProgress } from '../../src/output/upload-progress.ts'

const mebibyte = 1_048_576

test.each([
  [0, 'credit.csv  [          ]  0 %  0.0 of 4.0 MiB'],
  [2, 'credit.csv  [=====     ]  50 %  2.0 of 4.0 MiB'],
  [4, 'credit.csv  [==========]  100 %  uploaded; the server is validating it'],
])('after %d of 4 MiB an upload is told as %s', (sent, line) => {
  expect(progressLine('credit.csv', sent * mebibyte, 4 * mebibyte)).toBe(line)
})

async function* inFourParts(): AsyncGenerator<Uint8Array> {
  for (let part = 0; part < 4; part++) {
    await vi.advanceTimersByTimeAsync(300)
    yield new Uint8Array(mebibyte)
  }
}

async function shownOn(isTty: boolean): Promise<string> {
  vi.useFakeTimers()
  let shown = ''
  const write = vi.spyOn(process.stderr, 'write').mockImplementation((text) => {
    shown += String(text)
    return true
  })
  try {
    const progress = await uploadProgress({ name: 'credit.csv', bytes: 4 * mebibyte }, { isTty, columns: 80 })
    let passed = 0
    for await (const chunk of inFourParts())
      progress.show({ sent: (passed += chunk.length), total: undefined })
    progress.end()
    expect(passed).toBe(4 * mebibyte)
    return shown
  } finally {
    write.mockRestore()
    vi.useRealTimers()
  }
}

test('a terminal shows how much of an upload is sent, anything else nothing', async () => {
  const shown = await shownOn(true)
  expect(shown).toContain('2.0 of 4.0 MiB')
  expect(shown).toContain('uploaded; the server is validating it')
  expect(await shownOn(false)).toBe('')
})
