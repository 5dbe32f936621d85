import { useMemo, useState } from 'preact/hooks'
import { Button } from '../../../components/button.tsx'
import { highlighted } from './highlighted.tsx'
import { indentJson } from './json-text.ts'
import { languageOf } from './language.ts'
import { type Format, hexDump, textOf } from './value-text.ts'

const shownAtFirst = 16_384

export const formats = [
  { value: 'text', label: 'Text' },
  { value: 'json', label: 'JSON' },
  { value: 'hex', label: 'Hex' },
] as const

export interface ValueViewProps {
  readonly label: string
  readonly bytes: Uint8Array
  readonly format: Format
}

/** Shows the start of a long value, and more on request. */
export function ValueView({ label, bytes, format }: ValueViewProps) {
  const [limit, setLimit] = useState(shownAtFirst)
  const text = useMemo(() => {
    const decoded = format === 'hex' ? undefined : textOf(bytes)
    return format === 'json' && decoded !== undefined ? indentJson(decoded) : decoded
  }, [bytes, format])
  const content = useMemo(
    () =>
      text === undefined
        ? hexDump(bytes.subarray(0, limit))
        : highlighted(text.slice(0, limit), format === 'json' ? 'json' : languageOf(text)),
    [bytes, text, format, limit],
  )
  return (
    <>
      <pre class="value-view" role="group" aria-label={label} tabIndex={0}>
        {content}
      </pre>
      {(text ?? bytes).length > limit && (
        <div class="row">
          <span class="muted">Only the start of the value is shown.</span>
          <Button onClick={() => setLimit(limit * 4)}>Show more</Button>
        </div>
      )}
    </>
  )
}
