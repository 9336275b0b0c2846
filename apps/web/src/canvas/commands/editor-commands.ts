import {
  AlignHorizontalJustifyCenter,
  AlignVerticalJustifyCenter,
  FastForward,
  ClipboardPaste,
  Copy,
  CopyPlus,
  Download,
  Focus,
  FolderOpen,
  History,
  Keyboard,
  LayoutList,
  Maximize,
  Move,
  Network,
  Pencil,
  Play,
  Plus,
  Redo2,
  Scissors,
  Search,
  Settings2,
  Square,
  SquareDashedMousePointer,
  StickyNote,
  Trash2,
  Undo2,
  Upload,
  Waypoints,
  Workflow,
  type LucideIcon,
} from 'lucide-react'
import { addNote } from './add-note.ts'
import { copySelected, duplicateSelected, pasteCopied, removeSelected } from './clipboard.ts'
import type { Editor, EditorState } from '../editor-state.ts'
import { layOut } from '../layout/lay-out.ts'
import { align, fitAll, go, keepThisView, move, selectReached } from './navigate.ts'

/** Why something cannot be done now: a key below `why`. */
export type WhyNotNow =
  | 'readOnly'
  | 'broken'
  | 'nothingSelected'
  | 'oneNeeded'
  | 'twoNeeded'
  | 'noStep'
  | 'empty'
  | 'trialRuns'
  | 'noTrial'

interface CommandRest {
  readonly icon?: LucideIcon
  /** Combinations such as `Mod+Shift+Z`. Single letters act on the canvas only. */
  readonly keys?: readonly string[]
  /** The browser's own event does it when its keys are pressed: only so the clipboard can be had everywhere. */
  readonly isByBrowser?: boolean
  readonly whyNot?: (state: EditorState) => WhyNotNow | null
  readonly run: (editor: Editor) => void
}

export interface EditorCommand extends CommandRest {
  /** Its name is the text `command.<id>`. */
  readonly id: CommandId
  readonly group: 'test' | 'edit' | 'view' | 'document'
}

const writable = ({ readOnly, fault }: EditorState): WhyNotNow | null =>
  readOnly !== null ? 'readOnly' : fault !== null ? 'broken' : null
const chosen = ({ selected }: EditorState): WhyNotNow | null =>
  selected.size === 0 ? 'nothingSelected' : null
const one = ({ selected }: EditorState): WhyNotNow | null => (selected.size === 1 ? null : 'oneNeeded')
const two = ({ selected }: EditorState): WhyNotNow | null => (selected.size > 1 ? null : 'twoNeeded')
const filled = ({ document }: EditorState): WhyNotNow | null =>
  document.operators.size === 0 ? 'empty' : null
const idle = ({ isStartingTrial, runningTrial }: EditorState): WhyNotNow | null =>
  isStartingTrial || runningTrial !== null ? 'trialRuns' : null
const all =
  (...rules: readonly ((state: EditorState) => WhyNotNow | null)[]) =>
  (state: EditorState): WhyNotNow | null => {
    for (const rule of rules) {
      const reason = rule(state)
      if (reason !== null) return reason
    }
    return null
  }

const command = <const Id extends string>(id: Id, group: EditorCommand['group'], rest: CommandRest) => ({
  id,
  group,
  ...rest,
})

const runPart =
  (kind: 'only' | 'to') =>
  ({ host, store }: Editor): void => {
    const [operator] = store.getState().selected
    if (operator !== undefined) host.startTrial({ kind, operator })
  }

/** Everything that can be done. Menus, keys, the search and the dialog of keys read this table. */
const table = [
  command('runThis', 'test', {
    icon: Play,
    keys: ['Mod+Shift+Enter'],
    whyNot: all(writable, one, idle),
    run: runPart('only'),
  }),
  command('runToHere', 'test', {
    icon: FastForward,
    keys: ['Mod+Alt+Enter'],
    whyNot: all(writable, one, idle),
    run: runPart('to'),
  }),
  command('run', 'test', {
    icon: Play,
    keys: ['Mod+Enter'],
    whyNot: all(writable, filled, idle),
    run: ({ host }) => host.startTrial({ kind: 'all' }),
  }),
  command('cancelTrial', 'test', {
    icon: Square,
    keys: ['Mod+.'],
    whyNot: ({ readOnly, runningTrial }) =>
      readOnly !== null ? 'readOnly' : runningTrial === null ? 'noTrial' : null,
    run: ({ host }) => host.cancelTrial(),
  }),
  command('add', 'edit', {
    icon: Plus,
    keys: ['A', '/'],
    whyNot: writable,
    run: ({ set }) => set({ popup: { kind: 'add', screen: null, at: null } }),
  }),
  command('addNote', 'edit', { icon: StickyNote, keys: ['N'], whyNot: all(writable, filled), run: addNote }),
  command('connect', 'edit', {
    icon: Waypoints,
    keys: ['C'],
    whyNot: all(writable, one),
    run: ({ set }) => set({ popup: { kind: 'connect', screen: null, end: null } }),
  }),
  command('openForm', 'edit', {
    icon: Pencil,
    keys: ['Enter'],
    whyNot: one,
    run: ({ host }) => host.openForm(),
  }),
  command('remove', 'edit', {
    icon: Trash2,
    keys: ['Delete', 'Backspace'],
    whyNot: all(writable, (state) => (state.edge === null ? chosen(state) : null)),
    run: removeSelected,
  }),
  command('undo', 'edit', {
    icon: Undo2,
    keys: ['Mod+Z'],
    whyNot: ({ canUndo, readOnly }) => (readOnly !== null ? 'readOnly' : canUndo ? null : 'noStep'),
    run: ({ undo }) => undo(),
  }),
  command('redo', 'edit', {
    icon: Redo2,
    keys: ['Mod+Shift+Z', 'Mod+Y'],
    whyNot: ({ canRedo, readOnly }) => (readOnly !== null ? 'readOnly' : canRedo ? null : 'noStep'),
    run: ({ redo }) => redo(),
  }),
  command('copy', 'edit', {
    icon: Copy,
    keys: ['Mod+C'],
    isByBrowser: true,
    whyNot: chosen,
    run: copySelected,
  }),
  command('cut', 'edit', {
    icon: Scissors,
    keys: ['Mod+X'],
    isByBrowser: true,
    whyNot: all(writable, chosen),
    run: (editor) => {
      copySelected(editor)
      removeSelected(editor)
    },
  }),
  command('paste', 'edit', {
    icon: ClipboardPaste,
    keys: ['Mod+V'],
    isByBrowser: true,
    whyNot: writable,
    run: pasteCopied,
  }),
  command('duplicate', 'edit', {
    icon: CopyPlus,
    keys: ['Mod+D'],
    whyNot: all(writable, chosen),
    run: duplicateSelected,
  }),
  command('selectAll', 'edit', {
    icon: SquareDashedMousePointer,
    keys: ['Mod+A'],
    whyNot: filled,
    run: ({ select, store }) => select(store.getState().document.operators.keys()),
  }),
  command('selectNone', 'edit', { keys: ['Escape'], run: ({ select }) => select([]) }),
  command('selectBefore', 'edit', { whyNot: chosen, run: (editor) => selectReached(editor, 'upstream') }),
  command('selectAfter', 'edit', { whyNot: chosen, run: (editor) => selectReached(editor, 'downstream') }),
  command('moveLeft', 'edit', { keys: ['ArrowLeft'], whyNot: all(writable, chosen), run: move(-10, 0) }),
  command('moveRight', 'edit', { keys: ['ArrowRight'], whyNot: all(writable, chosen), run: move(10, 0) }),
  command('moveUp', 'edit', { keys: ['ArrowUp'], whyNot: all(writable, chosen), run: move(0, -10) }),
  command('moveDown', 'edit', { keys: ['ArrowDown'], whyNot: all(writable, chosen), run: move(0, 10) }),
  command('place', 'edit', {
    icon: Move,
    whyNot: all(writable, chosen),
    run: ({ host, set }) => {
      if (document.querySelector('[data-canvas]') === null) host.show('canvas')
      set({ placing: 'selection' })
    },
  }),
  command('alignLeft', 'edit', {
    icon: AlignVerticalJustifyCenter,
    whyNot: all(writable, two),
    run: align('x'),
  }),
  command('alignTop', 'edit', {
    icon: AlignHorizontalJustifyCenter,
    whyNot: all(writable, two),
    run: align('y'),
  }),
  command('layOut', 'edit', { icon: Workflow, keys: ['L'], whyNot: all(writable, filled), run: layOut }),
  command('goUp', 'view', { keys: ['Alt+ArrowUp'], whyNot: filled, run: go('upstream') }),
  command('goDown', 'view', { keys: ['Alt+ArrowDown'], whyNot: filled, run: go('downstream') }),
  command('goLeft', 'view', { keys: ['Alt+ArrowLeft'], whyNot: filled, run: go('left') }),
  command('goRight', 'view', { keys: ['Alt+ArrowRight'], whyNot: filled, run: go('right') }),
  command('focus', 'view', {
    icon: Focus,
    keys: ['H'],
    whyNot: (state) => (state.isFocusOn ? null : chosen(state)),
    run: ({ set, store }) => set({ isFocusOn: !store.getState().isFocusOn }),
  }),
  command('fit', 'view', { icon: Maximize, keys: ['F'], whyNot: filled, run: fitAll }),
  command('larger', 'view', { keys: ['+', '='], run: ({ host }) => host.view()?.zoomBy(1.3) }),
  command('smaller', 'view', { keys: ['-'], run: ({ host }) => host.view()?.zoomBy(1 / 1.3) }),
  command('fullSize', 'view', { keys: ['0'], run: ({ host }) => host.view()?.zoomTo(1) }),
  command('keepView', 'view', { whyNot: all(writable, filled), run: keepThisView }),
  command('showCanvas', 'view', { icon: Network, run: ({ host }) => host.show('canvas') }),
  command('showSplit', 'view', { run: ({ host }) => host.show('split') }),
  command('showText', 'view', { run: ({ host }) => host.show('text') }),
  command('showList', 'view', { icon: LayoutList, run: ({ host }) => host.show('list') }),
  command('find', 'document', {
    icon: Search,
    keys: ['Mod+K'],
    run: ({ set }) => set({ popup: { kind: 'find' } }),
  }),
  command('publish', 'document', {
    icon: Upload,
    keys: ['Mod+S'],
    whyNot: all(writable, filled),
    run: ({ host }) => host.publish(),
  }),
  command('dagSettings', 'document', {
    icon: Settings2,
    run: ({ select, host }) => {
      select([])
      host.openForm()
    },
  }),
  command('openFile', 'document', {
    icon: FolderOpen,
    whyNot: ({ readOnly }) => (readOnly === null ? null : 'readOnly'),
    run: ({ host }) => host.openFile(),
  }),
  command('download', 'document', { icon: Download, run: ({ host }) => host.download() }),
  command('versions', 'document', { icon: History, run: ({ host }) => host.showVersions() }),
  command('keys', 'document', {
    icon: Keyboard,
    keys: ['?'],
    run: ({ set }) => set({ popup: { kind: 'keys' } }),
  }),
]

export type CommandId = (typeof table)[number]['id']
export const editorCommands: readonly EditorCommand[] = table
export const isOffered = ({ whyNot }: EditorCommand, state: EditorState): boolean =>
  state.mayEdit || whyNot?.(state) !== 'readOnly'
export const commandOf = (id: CommandId): EditorCommand =>
  editorCommands.find((each) => each.id === id) as EditorCommand
