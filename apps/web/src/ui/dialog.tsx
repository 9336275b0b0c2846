import { X } from 'lucide-react'
import type { ReactNode } from 'react'
import { Dialog as AriaDialog, Heading, Modal, ModalOverlay } from 'react-aria-components'
import { useTranslation } from 'react-i18next'
import { Button, IconButton, type ButtonProps } from './button.tsx'
import styles from './dialog.module.css'

export interface DialogProps {
  readonly title: string
  readonly isOpen?: boolean
  readonly onClose: () => void
  readonly children: ReactNode
  /** Buttons, the main one last. */
  readonly actions?: ReactNode
  /** The button that answers the question. It comes last, and a Cancel button comes first. */
  readonly confirm?: ButtonProps
  readonly size?: 'small' | 'large' | 'full'
}

export function Dialog(props: DialogProps) {
  const { title, isOpen = true, onClose, children, actions, confirm, size = 'small' } = props
  const { t } = useTranslation()
  return (
    <ModalOverlay
      isOpen={isOpen}
      onOpenChange={(next) => !next && onClose()}
      isDismissable
      className={styles['overlay'] ?? ''}
    >
      <Modal className={styles['modal'] ?? ''} data-size={size}>
        <AriaDialog className={styles['dialog'] ?? ''}>
          <header className={styles['header']}>
            <Heading slot="title">{title}</Heading>
            <IconButton icon={X} label={t('action.close')} onPress={onClose} />
          </header>
          <div className={styles['body']}>{children}</div>
          {(actions !== undefined || confirm !== undefined) && (
            <footer className={styles['footer']}>
              {confirm !== undefined && <Button onPress={onClose}>{t('action.cancel')}</Button>}
              {actions}
              {confirm !== undefined && <Button look="main" {...confirm} />}
            </footer>
          )}
        </AriaDialog>
      </Modal>
    </ModalOverlay>
  )
}
