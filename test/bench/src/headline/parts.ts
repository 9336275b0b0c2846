/** The benchmarks behind the headline table: how each one is started, and where its output has the rounds. */
import { z } from 'zod'
import type { Row } from './table.ts'

/** One JSON line of a benchmark's output. */
export type Line = Readonly<Record<string, unknown>>

export interface Part {
  readonly program: string
  readonly options: Readonly<Record<string, string | number>>
  /** The options that take precedence with `--quick`. */
  readonly quick: Readonly<Record<string, number>>
  /** Throws if a figure is missing. */
  readonly readRows: (lines: readonly Line[]) => readonly Row[]
}

const figure = z.number().positive()
const figures = z.array(figure).min(1)

/** Parses the lines that have the wanted fields, and throws if there is none. */
function selectLines<T>(lines: readonly Line[], wanted: Line, schema: z.ZodType<T>): readonly T[] {
  const found = lines.filter((line) => Object.entries(wanted).every(([name, value]) => line[name] === value))
  if (found.length === 0) throw new Error(`no line has ${JSON.stringify(wanted)}`)
  return found.map((line) => schema.parse(line))
}

const readRounds = (lines: readonly Line[], wanted: Line, field = 'rounds'): readonly number[] =>
  selectLines(lines, wanted, z.object({ [field]: figures })).flatMap((line) => line[field] ?? [])

const tasks: Part = {
  program: 'tasks',
  options: { only: 'throughput,on_redis,celeriac,celery_solo,bullmq', rounds: 5 },
  quick: { tasks: 2_000 },
  readRows: (lines) => [
    {
      workload: 'No-op calls/s on RabbitMQ, one worker',
      peer: 'Celery, solo',
      better: 'higher',
      ours: readRounds(lines, { bench: 'tasks/drain', subject: 'celeriac' }),
      theirs: readRounds(lines, { bench: 'tasks/drain', subject: 'celery_solo' }),
    },
    {
      workload: 'No-op calls/s on Redis, one worker',
      peer: 'BullMQ',
      better: 'higher',
      ours: readRounds(lines, { bench: 'tasks/on_redis_drain', subject: 'celeriac' }),
      theirs: readRounds(lines, { bench: 'tasks/on_redis_drain', subject: 'bullmq' }),
    },
  ],
}

const predict: Part = {
  program: 'predict',
  options: { only: 'celeriac_amqp,fastapi', models: 'lr', seconds: 5, rounds: 5 },
  quick: { calls: 100, 'warm-up': 200, seconds: 1 },
  readRows(lines) {
    const compare = (workload: string, better: Row['better'], field: string): Row => ({
      workload,
      peer: 'FastAPI',
      better,
      ours: readRounds(lines, { subject: 'celeriac_amqp' }, field),
      theirs: readRounds(lines, { subject: 'fastapi' }, field),
    })
    return [
      compare('Single-row predictions/s', 'higher', 'rounds'),
      compare('One prediction at a time, p50 in ms', 'lower', 'p50_rounds'),
      compare('One prediction at a time, p99 in ms', 'lower', 'p99_rounds'),
    ]
  },
}

const engine: Part = {
  program: 'engine',
  options: { only: 'wide', rounds: 7 },
  quick: { scale: 0.05 },
  readRows: (lines) => [
    {
      workload: 'No-op operators/s',
      peer: 'a bare loop of messages and commits',
      better: 'higher',
      ours: readRounds(lines, { bench: 'engine/wide' }),
      theirs: readRounds(lines, { bench: 'engine/wide' }, 'bare_rounds'),
    },
  ],
}

const chain: Part = {
  program: 'chain',
  options: { only: 'dbos_1ms', rounds: 9 },
  quick: { steps: 5 },
  readRows(lines) {
    const readStepMs = (bench: string): readonly number[] =>
      selectLines(lines, { bench }, z.object({ steps: figure, rounds: figures })).flatMap(
        ({ steps, rounds }) => rounds.map((seconds) => (seconds * 1_000) / steps),
      )
    return [
      {
        workload: 'A Python operator in a chain, ms',
        peer: 'DBOS, polling every 1 ms',
        better: 'lower',
        ours: readStepMs('chain/celeriac'),
        theirs: readStepMs('chain/dbos'),
      },
    ]
  },
}

/** Makes a row of time or memory for each workload, whose function gives a round's figures as `[ours, theirs]`. */
const compareCosts = <Round>(
  rounds: readonly Round[],
  peer: string,
  workloads: Readonly<Record<string, (round: Round) => readonly [number, number]>>,
): readonly Row[] =>
  Object.entries(workloads).map(([workload, readPair]) => ({
    workload,
    peer,
    better: 'lower',
    ours: rounds.map((round) => readPair(round)[0]),
    theirs: rounds.map((round) => readPair(round)[1]),
  }))

const peaksSchema = z.object({ node_peak_mib: figure, python_peak_mib: figure })
const fiveSchema = peaksSchema.extend({ run_ms: figure, script_ms: figure, script_peak_mib: figure })

const fiveOperators: Part = {
  program: 'steps',
  options: { rows: 5_000_000, rounds: 3 },
  quick: { rows: 50_000 },
  readRows: (lines) =>
    compareCosts(selectLines(lines, { bench: 'steps/round' }, fiveSchema), 'one script', {
      'Five Python operators on 5 million rows, s': (round) => [
        round.run_ms / 1_000,
        round.script_ms / 1_000,
      ],
      'Memory for those operators, MiB': (round) => [
        round.python_peak_mib + round.node_peak_mib,
        round.script_peak_mib,
      ],
    }),
}

const trainingSchema = peaksSchema.extend({
  cpu_s: figure,
  wall_s: figure,
  second_training: z.object({ wall_s: figure }),
  pandas: z.object({ cpu_s: figure, wall_s: figure, peak_mib: figure }),
})

const training: Part = {
  program: 'training',
  options: { rows: 5_000_000, rounds: 3 },
  quick: { rows: 50_000 },
  readRows: (lines) =>
    compareCosts(selectLines(lines, { bench: 'training' }, trainingSchema), 'pandas and scikit-learn', {
      'Upload 5 million rows and train, s': (round) => [round.wall_s, round.pandas.wall_s],
      'CPU time for that training, s': (round) => [round.cpu_s, round.pandas.cpu_s],
      'Memory to train on 5 million rows, MiB': (round) => [
        Math.max(round.python_peak_mib, round.node_peak_mib),
        round.pandas.peak_mib,
      ],
      'Train again on that upload, s': (round) => [round.second_training.wall_s, round.pandas.wall_s],
    }),
}

export const parts: readonly Part[] = [tasks, predict, engine, chain, fiveOperators, training]
