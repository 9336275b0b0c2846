import type { AlgorithmManifest } from '@celeriac/dag'
import {
  BarChart3,
  CircleHelp,
  Cpu,
  FlaskConical,
  FolderInput,
  Lightbulb,
  ListTodo,
  Send,
  Wand2,
  Waypoints,
  Workflow,
  type LucideIcon,
} from 'lucide-react'
import { createElement } from 'react'
import * as algorithmIcons from './algorithm-icons.ts'

type Category = AlgorithmManifest['category'] | 'flow' | 'task' | 'unknown'

const ownIcons = new Map<string, LucideIcon>(Object.entries(algorithmIcons))

const categoryIcons: Readonly<Record<Category, LucideIcon>> = {
  read: FolderInput,
  preprocess: Wand2,
  feature: Waypoints,
  train: Cpu,
  predict: Lightbulb,
  evaluate: BarChart3,
  deploy: Send,
  test: FlaskConical,
  flow: Workflow,
  task: ListTodo,
  unknown: CircleHelp,
}

interface OperatorIconProps {
  /** Flow operators have a manifest too. */
  readonly manifest: AlgorithmManifest | undefined
  /** Decides the icon if the manifest names none that the console has. */
  readonly category?: Category | undefined
  readonly size?: number
}

export const chooseOperatorIcon = ({ manifest, category = 'unknown' }: OperatorIconProps): LucideIcon =>
  (category === 'task' ? undefined : ownIcons.get(manifest?.palette?.icon ?? '')) ?? categoryIcons[category]

export const OperatorIcon = ({ size = 16, ...operator }: OperatorIconProps) =>
  createElement(chooseOperatorIcon(operator), { size, 'aria-hidden': true })
