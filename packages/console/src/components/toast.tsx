/** A short confirmation that disappears by itself. Errors belong next to their cause, unless the user has closed that. */
import { signal } from '@preact/signals'
import { Button } from './button.tsx'
import { Icon } from './icon.tsx'
import { UserText } from './user-text.tsx'

const visibleMs = 4_000
const message = signal<string>()
const failure = signal<string>()
let timer: number | undefined

export function toast(text: string): void {
  message.value = text
  clearTimeout(timer)
  timer = setTimeout(() => (message.value = undefined), visibleMs)
}

/** Reports the failure of work whose dialog is closed. It stays until it is dismissed. */
export function toastFailure(text: string): void {
  failure.value = text
}

export function Toasts() {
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
          <span>{message.value}</span>
        </p>
      )}
    </div>
  )
}
