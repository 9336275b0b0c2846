import type { LucideIcon } from 'lucide-react'
import { Menu, MenuItem, MenuTrigger, Popover } from 'react-aria-components'
import { IconButton } from './button.tsx'
import styles from './fields.module.css'

export interface MenuEntry {
  readonly id: string
  readonly label: string
  readonly act: () => void
  readonly isDisabled?: boolean
  readonly isHidden?: boolean
  /** A key that does the same. */
  readonly keys?: string
}

export interface MenuButtonProps {
  readonly icon: LucideIcon
  readonly label: string
  readonly items: readonly MenuEntry[]
}

export function MenuButton({ icon, label, items }: MenuButtonProps) {
  return (
    <MenuTrigger>
      <IconButton icon={icon} label={label} />
      <Popover className={styles['popover'] ?? ''}>
        <Menu
          className={styles['list'] ?? ''}
          aria-label={label}
          disabledKeys={items.filter(({ isDisabled }) => isDisabled).map(({ id }) => id)}
          onAction={(key) => items.find(({ id }) => id === key)?.act()}
        >
          {items
            .filter(({ isHidden }) => isHidden !== true)
            .map(({ id, label: text, keys }) => (
              <MenuItem key={id} id={id} textValue={text} className={styles['option'] ?? ''}>
                {text}
                {keys !== undefined && <small>{keys}</small>}
              </MenuItem>
            ))}
        </Menu>
      </Popover>
    </MenuTrigger>
  )
}
