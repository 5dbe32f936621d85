/** Single-key shortcuts, and the dialog that lists them and turns them off. */
import { signal } from '@preact/signals'
import { useEffect } from 'preact/hooks'
import { Button } from '../components/button.tsx'
import { Dialog } from '../components/dialog.tsx'
import { pages } from '../pages/pages.ts'
import { preference } from './preferences.ts'
import { navigate } from './router.ts'
import { toggleTheme } from './theme.ts'

const isHelpOpen = signal(false)
const setting = preference('shortcuts', ['on', 'off'])

const shortcuts = [
  ...pages.slice(0, 10).map(({ path, title }, index) => ({
    key: String((index + 1) % 10),
    description: `Go to ${title}`,
    run: () => navigate(path),
  })),
  { key: 't', description: 'Switch the theme', run: toggleTheme },
  { key: '?', description: 'Show this list', run: openShortcuts },
]

export function openShortcuts(): void {
  isHelpOpen.value = true
}

function closeShortcuts(): void {
  isHelpOpen.value = false
}

function onKeyDown(event: KeyboardEvent): void {
  if (setting.value === 'off' || event.defaultPrevented) return
  if (event.ctrlKey || event.metaKey || event.altKey) return
  const ownsKeys =
    'input:not([type=radio]), textarea, select, dialog, [contenteditable], [role=tree]'
  if (event.target instanceof Element && event.target.closest(ownsKeys) !== null) return
  const shortcut = shortcuts.find(({ key }) => key === event.key)
  if (shortcut === undefined) return
  event.preventDefault()
  shortcut.run()
}

export function Shortcuts() {
  useEffect(() => {
    addEventListener('keydown', onKeyDown)
    return () => removeEventListener('keydown', onKeyDown)
  }, [])
  if (!isHelpOpen.value) return null
  return (
    <Dialog title="Keyboard shortcuts" onClose={closeShortcuts} appliesAtOnce>
      <dl class="shortcuts">
        {shortcuts.map(({ key, description }) => (
          <div key={key}>
            <dt>
              <kbd>{key}</kbd>
            </dt>
            <dd>{description}</dd>
          </div>
        ))}
      </dl>
      <div class="dialog-actions">
        <label class="row shortcuts-switch">
          <input
            type="checkbox"
            checked={setting.value === 'on'}
            onChange={(event) => (setting.value = event.currentTarget.checked ? 'on' : 'off')}
          />
          Enable shortcuts
        </label>
        <Button onClick={closeShortcuts}>Done</Button>
      </div>
    </Dialog>
  )
}
