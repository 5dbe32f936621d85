/** A dialog that asks before it makes a change, and stays open to show why the change failed. */
import { Button } from './button.tsx'
import { Dialog, type DialogProps } from './dialog.tsx'
import type { Write } from './use-write.tsx'

export interface ConfirmationProps extends DialogProps {
  readonly action: string
  readonly isDangerous?: boolean
  readonly isDisabled?: boolean
  readonly write: Write
  readonly change: () => Promise<unknown>
}

export function Confirmation(props: ConfirmationProps) {
  const { title, action, isDangerous = false, write, change, onClose, children } = props
  const confirm = (): void => write.run(() => change().then(onClose))
  return (
    <Dialog title={title} onClose={onClose}>
      <div class="stack">
        {children}
        <div class="dialog-actions">
          <Button onClick={onClose}>Cancel</Button>
          <Button
            variant={isDangerous ? 'danger' : 'primary'}
            disabled={props.isDisabled}
            aria-busy={write.isBusy}
            onClick={confirm}
          >
            {action}
          </Button>
        </div>
      </div>
    </Dialog>
  )
}
