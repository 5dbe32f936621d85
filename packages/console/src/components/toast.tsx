/** A short confirmation that disappears by itself. Errors belong next to their cause, unless the user has closed that. */
import { signal } from '@preact/signals'
import { Button } from './button.tsx'
import { Icon } from './icon.tsx'
import { UserText } from './user-text.tsx'

const visibleMs = 4_000
/** The user needs time to notice a mistake, and to reach the action. */
const actionVisibleMs = 60_000
const message = signal<{ readonly text: string; readonly action: ToastAction | undefined }>()
const failure = signal<string>()
let timer: number | undefined

interface ToastAction {
  readonly label: string
  readonly run: () => void
}

export function toast(text: string, action?: ToastAction): void {
  message.value = { text, action }
  clearTimeout(timer)
  timer = setTimeout(dismiss, action ? actionVisibleMs : visibleMs)
}

function dismiss(): void {
  message.value = undefined
}

/** Reports the failure of work whose dialog is closed. It stays until it is dismissed. */
export function toastFailure(text: string): void {
  failure.value = text
  dismiss()
}

export function Toasts() {
  const action = message.value?.action
  const act = (): void => {
    dismiss()
    action?.run()
  }
  return (
    <div role="status">
      {failure.value !== undefined && message.value === undefined && (
        <p class="toast">
          <Icon name="warning" />
          <span>
            <UserText text={failure.value} />
          </span>
          <Button onClick={() => (failure.value = undefined)}>Dismiss</Button>
        </p>
      )}
      {message.value !== undefined && (
        <p class="toast">
          <Icon name="check" />
          <span>{message.value.text}</span>
          {action && (
            <>
              <Button onClick={act}>{action.label}</Button>
              <Button icon="close" label="Dismiss" onClick={dismiss} />
            </>
          )}
        </p>
      )}
    </div>
  )
}
