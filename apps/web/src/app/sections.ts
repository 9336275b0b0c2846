import { useLocation } from '@tanstack/react-router'
import { Boxes, Database, House, ListChecks, Network, Play, Server, ShieldCheck } from 'lucide-react'

/** The entries of the navigation. Each opens its first page, and the others are tabs beside it. */
export const sections = [
  {
    icon: House,
    pages: [
      { to: '/', name: 'home' },
      { to: '/examples', name: 'examples' },
    ],
  },
  {
    icon: Network,
    pages: [
      { to: '/dags', name: 'dags' },
      { to: '/schedules', name: 'schedules' },
    ],
  },
  {
    icon: Play,
    pages: [
      { to: '/runs', name: 'runs' },
      { to: '/approvals', name: 'approvals' },
    ],
  },
  {
    icon: Database,
    pages: [
      { to: '/datasets', name: 'data' },
      { to: '/connections', name: 'connections' },
    ],
  },
  {
    icon: Boxes,
    pages: [
      { to: '/models', name: 'models' },
      { to: '/train', name: 'train' },
      { to: '/experiments', name: 'experiments' },
      { to: '/predict', name: 'predict' },
    ],
  },
  { icon: ListChecks, pages: [{ to: '/tasks', name: 'tasks' }] },
  {
    icon: Server,
    pages: [
      { to: '/workers', name: 'workers' },
      { to: '/queues', name: 'queues' },
      { to: '/pools', name: 'pools' },
    ],
  },
  {
    icon: ShieldCheck,
    pages: [
      { to: '/admin', name: 'admin' },
      { to: '/notifications', name: 'notifications' },
    ],
  },
] as const

/** Pages that have no tab of their own. */
const parents: Readonly<Record<string, string>> = { '/compare': '/runs', '/iris': '/examples' }

/** Where the open page is in the navigation. */
export function usePlace() {
  const path = useLocation({ select: ({ pathname }) => pathname.replace(/(?<=.)\/$/, '') })
  const top = parents[path] ?? `/${path.split('/')[1]}`
  return {
    section: sections.find(({ pages }) => pages.some(({ to }) => to === top)),
    isTab: path === top,
    hasCanvas: /^\/(?:dags|runs)\/[^/]+$/.test(path),
  }
}
