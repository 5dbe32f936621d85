import type { TreeNode } from '@quorate/admin/v1/contract/nodes'
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks'
import { isReadOnly } from '../../../api/identity.ts'
import { Button } from '../../../components/button.tsx'
import { Card } from '../../../components/card.tsx'
import { Segmented } from '../../../components/segmented.tsx'
import { drafts, setDraft } from './drafts.ts'
import { jsonProblem } from './json-text.ts'
import { ValueEditor, type ValueEditorProps } from './value-editor.tsx'
import { bytesOf, type Format, preferredFormat, textOf, toValueText } from './value-text.ts'
import { formats, ValueView } from './value-view.tsx'

export interface ValueCardProps extends Pick<ValueEditorProps, 'path' | 'reload'> {
  /** Without a node, only a draft is shown. */
  readonly node: TreeNode | undefined
}

export function ValueCard({ path, node, reload }: ValueCardProps) {
  const draft = drafts.value.get(path)
  const element = useRef<HTMLDivElement>(null)
  const wasEditing = useRef(draft !== undefined)
  useLayoutEffect(() => {
    if (wasEditing.current === (draft !== undefined)) return
    wasEditing.current = draft !== undefined
    element.current?.querySelector<HTMLElement>(draft ? 'textarea' : 'button')?.focus()
  }, [draft !== undefined])
  if (draft === undefined && node === undefined) return null
  const close = (): void => setDraft(path, undefined)
  return (
    <div ref={element}>
      {draft === undefined ? (
        <StoredValue node={node!} />
      ) : (
        <Card title="Value">
          <ValueEditor path={path} node={node} draft={draft} reload={reload} onClose={close} />
        </Card>
      )}
    </div>
  )
}

function StoredValue({ node: { path, value, stat } }: { readonly node: TreeNode }) {
  const [chosen, setChosen] = useState<Format>()
  const { bytes, preferred, isPossible } = useMemo(() => {
    const stored = bytesOf(value)
    const text = textOf(stored)
    const json = text !== undefined && jsonProblem(text) === undefined
    const possible = { text: text !== undefined, json, hex: true }
    return { bytes: stored, preferred: preferredFormat(text), isPossible: possible }
  }, [value])
  const format = chosen !== undefined && isPossible[chosen] ? chosen : preferred
  const options = formats.map((each) => ({ ...each, isDisabled: !isPossible[each.value] }))
  const edit = (): void => {
    const { version, czxid } = stat
    setDraft(path, { content: toValueText(bytes, format), version, czxid, isChanged: false })
  }
  const actions = (
    <>
      {bytes.length > 0 && (
        <Segmented label="Show as" options={options} value={format} onChange={setChosen} />
      )}
      {!isReadOnly.value && (
        <Button icon="edit" onClick={edit}>
          Edit value
        </Button>
      )}
    </>
  )
  return (
    <Card title="Value" actions={actions}>
      <div class="stack">
        {bytes.length > 0 ? (
          <ValueView label="Value" bytes={bytes} format={format} />
        ) : (
          <p class="muted">{value === null ? 'This node has no value.' : 'The value is empty.'}</p>
        )}
      </div>
    </Card>
  )
}
