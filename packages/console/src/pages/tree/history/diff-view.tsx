import type { NodeValue } from '@quorate/admin/v1/contract/nodes'
import { useMemo } from 'preact/hooks'
import { UserText } from '../../../components/user-text.tsx'
import { bytesOf } from '../value/value-text.ts'
import { diffValues } from './value-diff.ts'

const elementByKind = { same: 'span', removed: 'del', added: 'ins', skipped: 'em' } as const

export interface DiffViewProps {
  readonly label: string
  readonly before: NodeValue
  readonly after: NodeValue
}

export function DiffView({ label, before, after }: DiffViewProps) {
  return useMemo(() => {
    const { summary, lines } = diffValues([bytesOf(before), bytesOf(after)])
    if (lines.length === 0) {
      const differsInNull = (before === null) !== (after === null)
      return (
        <p class="muted">
          {differsInNull ? 'One value is empty, and the other is null.' : summary}
        </p>
      )
    }
    return (
      <>
        <pre class="value-view diff" role="group" aria-label={label} tabIndex={0}>
          {lines.map(({ kind, text }) => {
            const Line = elementByKind[kind]
            return (
              <Line>
                <UserText text={text} isMultiline />
              </Line>
            )
          })}
        </pre>
        <p class="muted tree-hint">{summary}</p>
      </>
    )
  }, [label, before, after])
}
