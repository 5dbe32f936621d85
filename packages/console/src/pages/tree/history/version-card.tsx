/** The value of the selected entry, compared with another version. */
import type { HistoryEntry } from '@quorate/admin/v1/contract/changes'
import type { TreeNode } from '@quorate/admin/v1/contract/nodes'
import { useMemo } from 'preact/hooks'
import { isReadOnly } from '../../../api/identity.ts'
import type { Resource } from '../../../api/use-resource.ts'
import { Button } from '../../../components/button.tsx'
import { Card } from '../../../components/card.tsx'
import { Field } from '../../../components/field.tsx'
import { Notice } from '../../../components/states.tsx'
import { formatDateTime } from '../../../format/format.ts'
import { bytesOf, preferredFormat, textOf } from '../value/value-text.ts'
import { ValueView } from '../value/value-view.tsx'
import { DiffView } from './diff-view.tsx'
import type { History } from './use-history.ts'
import { isVersion, recreationProblem, type Version, versionAt } from './versions.ts'

export interface VersionCardProps {
  readonly history: History
  readonly node: Resource<TreeNode>
  readonly onRestore: (version: Version) => void
}

export function VersionCard({ history, node, onRestore }: VersionCardProps) {
  const { entries, selection, select } = history
  const { index } = selection
  const entry = entries[index]!
  const version = versionAt(entries, index)
  if (version === undefined) {
    return (
      <Card title="Value">
        <p class="muted">{whyUnknown(entry, history)}</p>
      </Card>
    )
  }
  const hasPrevious = entry.type === 'changed' && isVersion(entries[index + 1])
  const baseIndex = selection.baseIndex ?? (hasPrevious ? index + 1 : -1)
  const base = entries[baseIndex]
  const isMissing = node.error?.code === 'NO_NODE'
  const problem = isMissing ? recreationProblem(entries, version) : undefined
  const stat = node.data?.stat
  const isCurrent = stat?.mzxid === version.stat.mzxid && stat.version === version.stat.version
  const mayRestore = !isReadOnly.value && !isCurrent && (isMissing || stat !== undefined)
  const restore = mayRestore && (
    <Button icon="refresh" disabled={problem !== undefined} onClick={() => onRestore(version)}>
      Restore this value
    </Button>
  )
  const suffix = isCurrent
    ? ' (current)'
    : entry === version
      ? ''
      : ', the last before the deletion'
  return (
    <Card title={`Version ${version.stat.version}${suffix}`} actions={restore}>
      <div class="stack">
        {mayRestore && problem && (
          <Notice title="This value cannot be restored here">{problem}</Notice>
        )}
        <Field label="Compare with">
          <select
            value={baseIndex}
            onChange={(event) => select({ index, baseIndex: Number(event.currentTarget.value) })}
          >
            <option value={-1}>Nothing: show the whole value</option>
            {entries.map(
              (other, otherIndex) =>
                isVersion(other) &&
                other !== version && (
                  <option key={otherIndex} value={otherIndex}>
                    Version {other.stat.version}, {formatDateTime(other.timeMs)} ({other.zxid})
                  </option>
                ),
            )}
          </select>
        </Field>
        {isVersion(base) ? (
          <DiffView
            label={`Difference from version ${base.stat.version} to version ${version.stat.version}`}
            before={base.value}
            after={version.value}
          />
        ) : (
          <WholeValue key={index} {...version} />
        )}
      </div>
    </Card>
  )
}

function WholeValue({ value }: Version) {
  const bytes = useMemo(() => bytesOf(value), [value])
  const format = useMemo(() => preferredFormat(textOf(bytes)), [bytes])
  if (bytes.length > 0) return <ValueView label="Value" bytes={bytes} format={format} />
  return <p class="muted">{value === null ? 'The node had no value.' : 'The value was empty.'}</p>
}

function whyUnknown(entry: HistoryEntry, { entries, lastPage }: History): string {
  if (entry.forgotten)
    return 'This value was forgotten. Only a backup, or "quorate undo" with the data directory of a server, can restore it.'
  if (entry.stat === null) return 'You may not read this version.'
  if (entry.type !== 'deleted') return 'This value was not retained.'
  return entry === entries.at(-1) && lastPage?.next !== null
    ? 'The node was deleted. Show older changes to see its last value.'
    : 'The node was deleted, and its last value is not available.'
}
