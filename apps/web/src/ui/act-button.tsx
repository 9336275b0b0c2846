import type { LucideIcon } from 'lucide-react'
import { useEffect, useRef, useState, type ReactNode } from 'react'
import { useChange, type Resource } from '../api/queries.ts'
import { useIsOtherTeam, useWhyNot, type Role } from '../api/session.ts'
import { Button, IconButton } from './button.tsx'
import { Dialog } from './dialog.tsx'
import { Fault } from './fault.tsx'
import { Stack } from './page.tsx'

export interface ActButtonProps {
  readonly label: string
  /** Of the button that does it, where that has another name than the one that asks. */
  readonly confirm?: string
  readonly icon: LucideIcon
  /** What it is done to, as title of the question. */
  readonly title: string
  /** What it means, in a sentence. */
  readonly meaning: ReactNode
  readonly act: () => Promise<unknown>
  /** Read again afterwards. */
  readonly changes: Resource
  readonly role?: Role
  /** Another reason than the role. */
  readonly whyNot?: string | null
  readonly isDangerous?: boolean
  /** An icon alone; its name is the title. */
  readonly isShort?: boolean
  /** Fields of the question. */
  readonly children?: ReactNode
  /** What was typed is not ready to be sent. */
  readonly isIncomplete?: boolean
  /** If it is given, a menu opens the question, and no button is drawn. */
  readonly isOpen?: boolean
  readonly onOpen?: () => void
  readonly onClose?: () => void
  /** It is shown while the request is under way. */
  readonly progress?: ReactNode
}

/** A button that says what it will do before it does it. */
export function ActButton({ act, changes, role = 'editor', ...props }: ActButtonProps) {
  const { label, icon, title, meaning, whyNot, isDangerous = false, isShort = false } = props
  const [isAsked, setOpen] = useState(false)
  const isOpen = props.isOpen ?? isAsked
  const isHidden = useIsOtherTeam() || props.isOpen !== undefined
  const change = useChange(() => act(), changes)
  const reason = useWhyNot(role) ?? whyNot
  // `isPending` renders too late for a quick second click, and is reset while the dialog is still closing.
  const isSent = useRef(false)
  useEffect(() => {
    if (isOpen) isSent.current = false
  }, [isOpen])
  const send = (): void => {
    if (isSent.current) return
    isSent.current = true
    change.mutate(undefined, {
      onSuccess: close,
      onError() {
        isSent.current = false
      },
    })
  }
  const open = (): void => {
    props.onOpen?.()
    setOpen(true)
  }
  const close = (): void => {
    setOpen(false)
    change.reset()
    props.onClose?.()
  }
  return (
    <>
      {isHidden ? null : isShort ? (
        <IconButton icon={icon} label={title} whyNot={reason} onPress={open} />
      ) : (
        <Button icon={icon} whyNot={reason} onPress={open}>
          {label}
        </Button>
      )}
      <Dialog
        title={title}
        isOpen={isOpen}
        onClose={close}
        confirm={{
          children: props.confirm ?? label,
          look: isDangerous ? 'danger' : 'main',
          isDisabled: change.isPending || props.isIncomplete === true,
          onPress: send,
        }}
      >
        <Stack>
          <p>{meaning}</p>
          {props.children}
          {change.isPending && props.progress}
          <Fault error={change.error} />
        </Stack>
      </Dialog>
    </>
  )
}
