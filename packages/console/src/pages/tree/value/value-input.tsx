/** Edits a value as text, JSON or hex. A change of format keeps the bytes. */
import { characterName } from '@quorate/admin/v1/client/stray-characters'
import { useMemo, useState } from 'preact/hooks'
import { Button } from '../../../components/button.tsx'
import { Field } from '../../../components/field.tsx'
import { Segmented } from '../../../components/segmented.tsx'
import { formatBytes } from '../../../format/format.ts'
import { splitHidden, visibleText } from '../../../format/visible-text.ts'
import { indentJson, jsonProblem } from './json-text.ts'
import {
  type Format,
  type Parsed,
  parseValueText,
  toValueText,
  type ValueText,
} from './value-text.ts'
import { formats } from './value-view.tsx'

export interface ValueInputProps {
  readonly label: string
  readonly content: ValueText
  readonly rows: number
  readonly isLocked: boolean
  readonly onChange: (content: ValueText) => void
}

/** The bytes to store, unless the text is invalid in its format. */
export function checkValue(content: ValueText): Parsed {
  const problem = content.format === 'json' ? jsonProblem(content.text) : undefined
  if (problem === undefined) return parseValueText(content)
  return { problem: `Invalid JSON: ${problem}. Correct it, or switch to Text.` }
}

export function ValueInput({ label, content, rows, isLocked, onChange }: ValueInputProps) {
  const [refused, setRefused] = useState<ValueText>()
  const { bytes, problem } = useMemo(() => checkValue(content), [content])
  const changeFormat = (format: Format): void => {
    const current = parseValueText(content).bytes
    const next = current && toValueText(current, format)
    if (next?.format === format) onChange(next)
    // A new object also renders the radio buttons again, which restores the checked one.
    else setRefused({ ...content })
  }
  const refusal =
    refused?.text === content.text && content.format === 'hex'
      ? 'This value is not UTF-8 or mixes line endings, so it can be edited only as hex.'
      : undefined
  const error = problem === undefined ? refusal : visibleText(problem)
  return (
    <div class="value-input">
      <div class="row">
        {content.format === 'json' && (
          <Button
            variant="quiet"
            disabled={isLocked || problem !== undefined}
            onClick={() => onChange({ ...content, text: indentJson(content.text) })}
          >
            Indent
          </Button>
        )}
        <Segmented
          label="Edit as"
          options={formats}
          value={content.format}
          onChange={changeFormat}
        />
      </div>
      <Field label={label} error={error} hint={bytes && describe(content, bytes)}>
        <textarea
          class="mono"
          dir="ltr"
          rows={rows}
          spellcheck={false}
          autocomplete="off"
          autocapitalize="off"
          readOnly={isLocked}
          value={content.text}
          onInput={(event) => onChange({ ...content, text: event.currentTarget.value })}
        />
      </Field>
    </div>
  )
}

function describe({ text, lineEnding }: ValueText, bytes: Uint8Array): string {
  const hidden = new Set(splitHidden(text, true).filter((_, index) => index % 2 === 1))
  const names = [...hidden].slice(0, 8).map(characterName).join(', ')
  return [
    formatBytes(bytes.length),
    lineEnding === '\r\n' && 'CRLF line endings are kept',
    hidden.size > 0 && `Contains invisible characters: ${names}`,
  ]
    .filter(Boolean)
    .join(' · ')
}
