/** Edits the draft of a value. A save carries the version that the draft is based on. */
import type { SetValueBody, TreeNode } from '@quorate/admin/v1/contract/nodes'
import { useMemo, useRef } from 'preact/hooks'
import { request } from '../../../api/request.ts'
import { Button } from '../../../components/button.tsx'
import { Notice } from '../../../components/states.tsx'
import { toast } from '../../../components/toast.tsx'
import { useWrite, WriteError } from '../../../components/use-write.tsx'
import { type Draft, setDraft } from './drafts.ts'
import { checkValue, ValueInput } from './value-input.tsx'
import { bytesOf, valueOf } from './value-text.ts'
import { ValueView } from './value-view.tsx'

export interface ValueEditorProps {
  readonly path: string
  /** Undefined if the node cannot be read any more. */
  readonly node: TreeNode | undefined
  readonly draft: Draft
  readonly reload: () => void
  readonly onClose: () => void
}

export function ValueEditor({ path, node, draft, reload, onClose }: ValueEditorProps) {
  const write = useWrite(reload)
  const element = useRef<HTMLDivElement>(null)
  const { content, version, czxid } = draft
  const { bytes } = useMemo(() => checkValue(content), [content])
  const isOutdated =
    node !== undefined && (node.stat.version !== version || node.stat.czxid !== czxid)
  const canSave = bytes !== undefined && draft.isChanged
  const save = (): void => {
    if (!canSave) return
    write.run(async () => {
      const body: SetValueBody = { value: valueOf(bytes), version, czxid }
      const { stat } = await request('PUT /v1/node', {
        query: { path },
        body,
      })
      toast(`Saved as version ${stat.version}`)
      onClose()
    })
  }
  const rebase = ({ stat }: TreeNode): void => {
    write.reset()
    element.current?.querySelector('textarea')?.focus()
    setDraft(path, { ...draft, version: stat.version, czxid: stat.czxid, isChanged: true })
  }
  const onKeyDown = (event: KeyboardEvent): void => {
    if (event.key === 'Enter' && (event.ctrlKey || event.metaKey)) save()
    else if (event.key === 'Escape' && !draft.isChanged) onClose()
  }
  const isConflict = write.error?.code === 'BAD_VERSION'
  return (
    <div ref={element} class="stack" onKeyDown={onKeyDown}>
      <ValueInput
        label={`Draft, based on version ${version}`}
        content={content}
        rows={isOutdated ? 6 : 12}
        isLocked={write.isBusy}
        onChange={(next) => setDraft(path, { ...draft, content: next, isChanged: true })}
      />
      {isOutdated && !write.isBusy && (
        <Conflict node={node} draft={draft} isRefused={isConflict} onRebase={() => rebase(node)} />
      )}
      {!(isConflict && isOutdated) && <WriteError title="Not saved" error={write.error} />}
      <div class="row">
        <Button variant="primary" disabled={!canSave} aria-busy={write.isBusy} onClick={save}>
          Save
        </Button>
        <Button disabled={write.isBusy} onClick={onClose}>
          {draft.isChanged ? 'Discard draft' : 'Cancel'}
        </Button>
        <span class="muted tree-hint">Ctrl+Enter saves</span>
      </div>
    </div>
  )
}

interface ConflictProps {
  readonly node: TreeNode
  readonly draft: Draft
  readonly isRefused: boolean
  readonly onRebase: () => void
}

function Conflict({ node: { stat, value }, draft, isRefused, onRebase }: ConflictProps) {
  const bytes = useMemo(() => bytesOf(value), [value])
  const change =
    stat.czxid === draft.czxid
      ? `Another client has written version ${stat.version}.`
      : 'The node was deleted and created again.'
  return (
    <Notice
      tone="warning"
      title={isRefused ? 'Not saved: version conflict' : 'The value has changed'}
    >
      <div class="stack">
        <p>{change} Your draft is kept, and nothing was overwritten. The node now holds:</p>
        <ValueView label="Current value" bytes={bytes} format={draft.content.format} />
        <div class="row">
          <Button onClick={onRebase}>Base my draft on version {stat.version}</Button>
          <span>Saving then replaces this value.</span>
        </div>
      </div>
    </Notice>
  )
}
