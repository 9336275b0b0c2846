import type { OperatorAttempt } from '@celeriac/core'
import { artifactLayout, fileUrlOf, pathOf, readLogPage } from '@celeriac/artifacts'
import { createLogger, silentLogger } from '@celeriac/runtime'
import { mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { createArtifactLogs } from '../src/artifact-logs.ts'

async function setup() {
  const directory = await mkdtemp(path.join(tmpdir(), 'celeriac-logs-'))
  onTestFinished(() => rm(directory, { recursive: true, force: true }))
  const attempt: OperatorAttempt = {
    attemptId: 'a-1',
    runId: 'run-1',
    operatorId: '读数据',
    attempt: 2,
    algoName: 'algo_local_pass_through',
    params: {},
    inputs: {},
    outputPrefix: '',
    artifactRoot: fileUrlOf(directory),
    datasets: {},
    softTimeLimitS: null,
    timeLimitS: null,
  }
  const records: string[] = []
  const logger = createLogger({
    service: 'worker',
    level: 'info',
    destination: { write: (line: string) => void records.push(line) },
  })
  return { attempt, records, logs: createArtifactLogs(logger) }
}

test('lines can be read where the API looks for them, once the log is closed', async () => {
  const { attempt, logs } = await setup()
  const line = (text: string) => ({ at: 1, stream: 'stdout', text }) as const
  logs.append(attempt, [line('一'), line('two')])
  logs.append(attempt, [line('three')])
  await logs.close(attempt)
  const file = pathOf(artifactLayout(attempt.artifactRoot).logUri(attempt))
  const page = await readLogPage(file, { offset: 0 })
  expect(page.lines.map(({ text }) => text)).toEqual(['一', 'two', 'three'])
  expect((await readLogPage(file, { offset: 0, attemptId: attempt.attemptId })).lines).toHaveLength(3)
  expect((await readLogPage(file, { offset: 0, attemptId: 'a-2' })).lines).toEqual([])
})

test('an artifact root that no driver knows costs the log, not the attempt', async () => {
  const { attempt, logs, records } = await setup()
  const elsewhere = { ...attempt, artifactRoot: 'hdfs://cluster' }
  logs.append(elsewhere, [{ at: 1, stream: 'stdout', text: 'x' }])
  await logs.close(elsewhere)
  expect(records.map((line) => JSON.parse(line))).toMatchObject([
    { level: 'error', task_id: attempt.attemptId },
  ])
})

test('a disk that takes nothing costs the log, not the attempt, and is reported once per attempt', async () => {
  const { attempt, logs, records } = await setup()
  // Where the directory of the logs should be, there is a file.
  await writeFile(path.join(pathOf(attempt.artifactRoot), 'runs'), '')
  logs.append(attempt, [{ at: 1, stream: 'stdout', text: 'x' }])
  await expect.poll(() => records).toHaveLength(1)
  logs.append(attempt, [{ at: 2, stream: 'stdout', text: 'y' }])
  await logs.close(attempt)
  expect(records).toHaveLength(1)
  expect(JSON.parse(records[0] ?? '')).toMatchObject({ level: 'error', task_id: attempt.attemptId })
})

test('of many polls only the last leaves files, and a failure between them keeps its log', async () => {
  const { attempt, logs } = await setup()
  const layout = artifactLayout(attempt.artifactRoot)
  for (const [index, note] of ['a', 'b', undefined, 'c', 'd', 'e'].entries()) {
    const poll = { ...attempt, attempt: index + 1 }
    await mkdir(`${pathOf(layout.attemptPrefix(poll))}.job`, { recursive: true })
    logs.append(poll, [{ at: 1, stream: 'stdout', text: 'not yet: printed' }])
    await logs.close(poll, note)
  }
  const last = pathOf(layout.logUri({ ...attempt, attempt: 6 }))
  const left = (await readdir(path.dirname(last))).toSorted()
  expect(left).toEqual([2, 3, 6].flatMap((number) => [`${number}.job`, `${number}.log.jsonl`]))
  expect((await readLogPage(last, { offset: 0 })).lines.at(-1)?.text).toBe('not yet: e')
})

test('the log of an algorithm that has just printed is created ahead, and that of a silent one never', async () => {
  const { attempt, logs } = await setup()
  const layout = artifactLayout(attempt.artifactRoot)
  for (const [index, prints] of [false, true, true, false, false].entries()) {
    const each = { ...attempt, attempt: index + 1 }
    logs.begin?.(each)
    if (prints) logs.append(each, [{ at: 1, stream: 'stdout', text: 'x' }])
    await logs.close(each)
    expect((await readLogPage(layout.logUri(each), { offset: 0 })).lines).toHaveLength(Number(prints))
  }
  const files = await readdir(path.dirname(pathOf(layout.logUri(attempt))))
  expect(files.toSorted()).toEqual(['2.log.jsonl', '3.log.jsonl', '4.log.jsonl'])
})

test('the log of an attempt that a second worker takes over contains both executions', async () => {
  const { attempt, logs: lost } = await setup()
  const file = pathOf(artifactLayout(attempt.artifactRoot).logUri(attempt))
  async function readLog() {
    const { lines } = await readLogPage(file, { offset: 0, attemptId: attempt.attemptId })
    return lines.map(({ text }) => text)
  }
  // A worker that dies does not close its log.
  onTestFinished(() => lost.close(attempt))
  lost.append(attempt, [{ at: 1, stream: 'stdout', text: 'first' }])
  await expect.poll(readLog).toEqual(['first'])
  const next = createArtifactLogs(silentLogger())
  next.begin(attempt)
  next.append(attempt, [{ at: 2, stream: 'stdout', text: 'second' }])
  await next.close(attempt)
  expect(await readLog()).toEqual(['first', 'second'])
})
