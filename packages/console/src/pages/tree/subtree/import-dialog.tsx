/** Previews and runs the import of a file, or the copy of a subtree, which is an import of its export. */
import type { Import } from '@quorate/admin/v1/contract/subtree'
import { useState } from 'preact/hooks'
import { Button } from '../../../components/button.tsx'
import { Dialog } from '../../../components/dialog.tsx'
import { Field } from '../../../components/field.tsx'
import { PreviewedNodes, Warnings } from '../../../components/preview.tsx'
import { Segmented } from '../../../components/segmented.tsx'
import { Notice } from '../../../components/states.tsx'
import { toast } from '../../../components/toast.tsx'
import { useWrite, WriteError } from '../../../components/use-write.tsx'
import { formatBytes, formatCount, formatPlural } from '../../../format/format.ts'
import { childPath, nameOf } from '../paths.ts'
import { exportFile, importFile, rootOf } from './subtree-files.ts'

export interface ImportDialogProps {
  /** The selected node: the source of a copy, or the suggested parent of an import. */
  readonly path: string
  readonly isCopy: boolean
  readonly onImported: (root: string) => void
  readonly onClose: () => void
}

/** Exactly this file is imported, also if the source of a copy has changed since. */
interface Plan {
  readonly file: Blob
  readonly report: Import
}

const choices = [
  { value: 'skip', label: 'Keep them' },
  { value: 'overwrite', label: 'Overwrite them' },
] as const

type Existing = (typeof choices)[number]['value']

export function ImportDialog({ path, isCopy, onImported, onClose }: ImportDialogProps) {
  const [chosen, setChosen] = useState<File>()
  const [typed, setTyped] = useState(isCopy ? `${path === '/' ? '/tree' : path}-copy` : '')
  const target = typed.replace(/(?<=.)\/$/, '')
  const [existing, setExisting] = useState<Existing>('skip')
  const [plan, setPlan] = useState<Plan>()
  const write = useWrite(() => {})
  const choose = async (file: File | undefined): Promise<void> => {
    setPlan(undefined)
    setChosen(file)
    const root = file && (await rootOf(file))
    if (root !== undefined)
      setTyped(root === path || root === '/' ? path : childPath(path, nameOf(root)))
  }
  const preview = async (): Promise<void> => {
    const source = isCopy ? await exportFile(path, true) : { file: chosen!, warnings: [] }
    const report = await importFile(source.file, { path: target, existing: 'skip', preview: true })
    const warnings = [...source.warnings, ...report.warnings]
    setPlan({ file: source.file, report: { ...report, warnings } })
  }
  const apply = async ({ file }: Plan): Promise<void> => {
    const { created, different } = await importFile(file, { path: target, existing })
    const changed = existing === 'overwrite' ? ` and overwrote ${formatCount(different.count)}` : ''
    toast(`Created ${formatPlural(created.count, 'node')}${changed}`)
    onClose()
    onImported(target)
  }
  const submit = (event: Event): void => {
    event.preventDefault()
    write.run(plan === undefined ? preview : () => apply(plan))
  }
  const verb = isCopy ? 'Copy' : 'Import'
  return (
    <Dialog title={isCopy ? 'Copy this subtree' : 'Import a subtree'} onClose={onClose}>
      <form class="stack" onSubmit={submit}>
        {!isCopy && <FileField isDisabled={write.isBusy} onChange={(file) => void choose(file)} />}
        <Field label="New path of the subtree" hint="Its parent must exist.">
          <input
            value={typed}
            required
            readOnly={write.isBusy}
            spellcheck={false}
            onInput={(event) => {
              setPlan(undefined)
              setTyped(event.currentTarget.value)
            }}
          />
        </Field>
        {plan && <Report {...plan.report} />}
        {plan && plan.report.different.count > 0 && (
          <Choice value={existing} onChange={setExisting} />
        )}
        {plan && write.isBusy && <Notice>The server continues even if you close this page.</Notice>}
        <WriteError
          title={plan ? `The ${verb.toLowerCase()} failed` : 'The preview failed'}
          error={write.error}
        />
        <div class="dialog-actions">
          <Button onClick={onClose}>Cancel</Button>
          <Button type="submit" variant="primary" aria-busy={write.isBusy}>
            {plan ? verb : 'Preview'}
          </Button>
        </div>
      </form>
    </Dialog>
  )
}

interface FileFieldProps {
  readonly isDisabled: boolean
  readonly onChange: (file: File | undefined) => void
}

function FileField({ isDisabled, onChange }: FileFieldProps) {
  return (
    <Field
      label="File"
      hint="An export from the console or from quorate export, which may be gzipped."
    >
      <input
        type="file"
        required
        disabled={isDisabled}
        onChange={(event) => onChange(event.currentTarget.files?.[0])}
      />
    </Field>
  )
}

function Choice(props: { readonly value: Existing; readonly onChange: (value: Existing) => void }) {
  return (
    <div>
      <Segmented label="Nodes that differ" options={choices} {...props} />
    </div>
  )
}

function Report({
  nodeCount,
  valueBytes,
  created,
  different,
  unchangedCount,
  openCount,
  warnings,
}: Import) {
  return (
    <>
      <Notice>
        This creates {formatCount(created.count)} of {formatPlural(nodeCount, 'node')}
        {unchangedCount > 0 && `, and finds ${formatCount(unchangedCount)} equal`}. The values have{' '}
        {formatBytes(valueBytes)} in all. Nothing is deleted.
      </Notice>
      <PreviewedNodes title="New nodes" {...created} />
      <PreviewedNodes title="Existing nodes that differ" {...different} />
      {openCount > 0 && (
        <Notice tone="warning">
          The file has no ACL for {formatPlural(openCount, 'new node')}, which everyone can then
          read and change.
        </Notice>
      )}
      <Warnings texts={warnings} />
    </>
  )
}
