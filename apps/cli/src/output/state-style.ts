import type { OperatorTaskState, RunState } from '@celeriac/core'
import type { Style } from '../io.ts'
import type { Column, TableRoom } from './table.ts'

/** One sign and colour per state, of runs and operator tasks alike. */
const stateStyles: Readonly<Record<OperatorTaskState | RunState, { sign: string; style: Style }>> = {
  pending: { sign: '·', style: 'dim' },
  ready: { sign: '·', style: 'dim' },
  queued: { sign: '·', style: 'dim' },
  running: { sign: '▸', style: 'blue' },
  retry_wait: { sign: '↻', style: 'yellow' },
  waiting: { sign: '…', style: 'blue' },
  cancelling: { sign: '▸', style: 'yellow' },
  succeeded: { sign: '✓', style: 'green' },
  failed: { sign: '✗', style: 'red' },
  cancelled: { sign: '○', style: 'yellow' },
  skipped: { sign: '–', style: 'dim' },
  upstream_failed: { sign: '✗', style: 'dim' },
}

/** A newer server may report a state that is unknown here. */
const findStyle = (state: OperatorTaskState | RunState): { sign: string; style: Style } =>
  stateStyles[state] ?? { sign: '?', style: 'dim' }

export const stateSign = (state: OperatorTaskState | RunState): string => findStyle(state).sign
export const stateStyle = (state: OperatorTaskState | RunState): Style => findStyle(state).style

type StateColumn = Column<{ readonly state: OperatorTaskState | RunState }>

export const stateColumn = (io: TableRoom): StateColumn => ({
  title: 'state',
  value: ({ state }) => state,
  paint: (text, { state }) => io.paint(stateStyle(state), text),
})

export const signColumn = (io: TableRoom): StateColumn => ({
  ...stateColumn(io),
  title: '',
  value: ({ state }) => stateSign(state),
})
