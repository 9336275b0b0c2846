import { Link, type LinkProps } from '@tanstack/react-router'
import type { LucideIcon } from 'lucide-react'
import type { ReactNode } from 'react'
import styles from './button.module.css'

export interface LinkButtonProps {
  readonly to: LinkProps['to']
  readonly params?: Readonly<Record<string, string>>
  readonly search?: Readonly<Record<string, string | undefined>>
  readonly icon?: LucideIcon
  readonly look?: 'plain' | 'main'
  readonly children: ReactNode
}

/** Looks like a button and is a link: it can be opened in another tab. */
export const LinkButton = ({ to, params, search, icon: Icon, look = 'plain', children }: LinkButtonProps) => (
  <Link
    {...({ to, params, search } as LinkProps)}
    {...{ className: styles['button'] ?? '', 'data-look': look }}
  >
    {Icon !== undefined && <Icon size={16} aria-hidden />}
    {children}
  </Link>
)

/** A file that the server sends: the browser saves it, without the page holding it. */
export function saveFile(href: string): void {
  Object.assign(document.createElement('a'), { href, download: '' }).click()
}
