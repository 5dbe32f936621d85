import type { ComponentChildren } from 'preact'
import { useId, useLayoutEffect, useRef, useState } from 'preact/hooks'
import { Button } from './button.tsx'

export interface DialogProps {
  readonly title: string
  readonly onClose: () => void
  /** Its fields take effect as they change, so closing it loses nothing. */
  readonly appliesAtOnce?: boolean
  readonly children: ComponentChildren
}

/**
 * A modal dialog that is open while it is mounted. The browser traps the focus, and returns it afterwards.
 * If the user has changed a field, Escape and the Close button ask before they discard the change.
 */
export function Dialog({ title, onClose, appliesAtOnce = false, children }: DialogProps) {
  const element = useRef<HTMLDialogElement>(null)
  const titleId = useId()
  /** Fields may appear after the dialog has opened, so they are read just before the user's first action. */
  const initialEntries = useRef<string>()
  const [isAsking, setAsking] = useState(false)
  useLayoutEffect(() => {
    const dialog = element.current
    dialog?.showModal()
    return () => dialog?.close()
  }, [])
  const remember = (): void => void (initialEntries.current ??= entriesOf(element.current!))
  const requestClose = (): void => {
    const entries = entriesOf(element.current!)
    if (appliesAtOnce || entries === '' || entries === (initialEntries.current ?? entries))
      return onClose()
    // The focus returns here after the question, so that the next Escape reaches this dialog.
    if (!element.current!.contains(document.activeElement)) element.current!.focus()
    setAsking(true)
  }
  // A browser lets a page refuse only one of several `cancel` events in a row, so the key is handled first.
  const onKeyDown = (event: KeyboardEvent): void => {
    if (event.key !== 'Escape' || event.isComposing) return
    event.preventDefault()
    event.stopPropagation()
    if (!event.repeat) requestClose()
  }
  const onCancel = (event: Event): void => {
    // The event of a dismissed file picker bubbles.
    if (event.target !== element.current) return
    event.preventDefault()
    if (event.cancelable) requestClose()
    else onClose()
  }
  return (
    <>
      <dialog
        ref={element}
        class="dialog"
        aria-labelledby={titleId}
        tabIndex={-1}
        onPointerDownCapture={remember}
        onKeyDownCapture={remember}
        onBeforeInputCapture={remember}
        // A dropped file or an autofill changes a field without any of the events above.
        onInput={() => (initialEntries.current ??= '')}
        onKeyDown={onKeyDown}
        onCancel={onCancel}
      >
        <h2 id={titleId}>{title}</h2>
        {children}
        {/* Last in the document, so that the first field gets the focus. */}
        <span class="dialog-close">
          <Button variant="quiet" icon="close" label="Close" onClick={requestClose} />
        </span>
      </dialog>
      {isAsking && <DiscardQuestion onKeep={() => setAsking(false)} onDiscard={onClose} />}
    </>
  )
}

function DiscardQuestion({ onKeep, onDiscard }: Record<'onKeep' | 'onDiscard', () => void>) {
  const discard = ({ currentTarget }: { currentTarget: HTMLButtonElement }): void => {
    // While the question is open, the form cannot return the focus to the page.
    currentTarget.closest('dialog')!.close()
    onKeep()
    onDiscard()
  }
  return (
    <Dialog title="Discard your changes?" onClose={onKeep}>
      <p>What you have entered is not saved.</p>
      <div class="dialog-actions">
        <Button onClick={onKeep}>Keep editing</Button>
        <Button variant="danger" onClick={discard}>
          Discard
        </Button>
      </div>
    </Dialog>
  )
}

/** The contents of the editable fields, or the empty string if there are none. */
function entriesOf(dialog: HTMLDialogElement): string {
  const editable = ':is(input, textarea, select):enabled:not([readonly])'
  return Array.from(dialog.querySelectorAll<HTMLInputElement>(editable), ({ value, checked }) =>
    JSON.stringify([value, checked]),
  ).join()
}
