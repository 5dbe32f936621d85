import type { ComponentChildren } from 'preact'
import { useId } from 'preact/hooks'

export interface TabsProps<T> {
  readonly label: string
  readonly tabs: readonly { readonly value: T; readonly label: string }[]
  readonly value: T
  readonly onChange: (value: T) => void
  /** The content of the selected tab. */
  readonly children: ComponentChildren
}

/** The tabs are one stop for the Tab key. The arrow keys, Home and End select among them. */
export function Tabs<T extends string>({ label, tabs, value, onChange, children }: TabsProps<T>) {
  const id = useId()
  const onKeyDown = (event: KeyboardEvent): void => {
    const index = tabs.findIndex((tab) => tab.value === value)
    const next = { ArrowLeft: index - 1, ArrowRight: index + 1, Home: 0, End: -1 }[event.key]
    if (next === undefined || event.altKey || event.metaKey) return
    event.preventDefault()
    const tab = tabs.at(next % tabs.length)!
    document.getElementById(id + tab.value)?.focus()
    onChange(tab.value)
  }
  return (
    <>
      <div class="tabs" role="tablist" aria-label={label} onKeyDown={onKeyDown}>
        {tabs.map((tab) => (
          <button
            key={tab.value}
            id={id + tab.value}
            type="button"
            role="tab"
            aria-selected={tab.value === value}
            aria-controls={id}
            tabIndex={tab.value === value ? 0 : -1}
            onClick={() => onChange(tab.value)}
          >
            {tab.label}
          </button>
        ))}
      </div>
      <div id={id} class="stack" role="tabpanel" aria-labelledby={id + value}>
        {children}
      </div>
    </>
  )
}
