/** Previews and runs the import of a file, or the copy of a subtree, which is an import of its export. */
import { useState } from 'preact/hooks'
import { Button } from '../../../components/button.tsx'
import { Dialog } from '../../../components/dialog.tsx'
import { Field } from '../../../components/field.tsx'
import { PreviewedNodes, Warnings } from '../../../components/preview.tsx'
import { Segmented } from '../../../components/segmented.tsx'
import { Notice } from '../../../components/states.tsx'
import { WriteError } from '../../../components/use-write.tsx'
import { formatBytes, formatCount, formatPlural } from '../../../format/format.ts'
import { childPath, nameOf } from '../paths.ts'
import { completeExport, ExportChoices } from './export-choices.tsx'
import { exportFile, rootOf } from './subtree-files.ts'
import { type ImportSteps, type Plan, useImport } from './use-import.ts'

export interface ImportDialogProps {
  /** The selected node: the source of a copy, or the suggested parent of an import. */
  readonly path: string
  readonly isCopy: boolean
  readonly onImported: (root: string) => void
  readonly onClose: () => void
}

const choices = [
  { value: 'skip', label: 'Keep them' },
  { value: 'overwrite', label: 'Overwrite them' },
] as const

export function ImportDialog({ path, isCopy, onImported, onClose }: ImportDialogProps) {
  const [chosen, setChosen] = useState<File>()
  const [choice, setChoice] = useState(completeExport)
  const [typed, setTyped] = useState(isCopy ? `${path === '/' ? '/tree' : path}-copy` : '')
  const target = typed.replace(/(?<=.)\/$/, '')
  const verb = isCopy ? 'Copy' : 'Import'
  const steps = useImport({
    target,
    noun: verb.toLowerCase(),
    sourceOf: async (signal) =>
      isCopy ? await exportFile({ path, ...choice }, signal) : { file: chosen!, warnings: [] },
    onDone() {
      onClose()
      onImported(target)
    },
  })
  const { isBusy, discard } = steps
  const choose = async (file: File | undefined): Promise<void> => {
    discard()
    setChosen(file)
    const root = file && (await rootOf(file))
    if (root !== undefined)
      setTyped(root === path || root === '/' ? path : childPath(path, nameOf(root)))
  }
  const submit = (event: Event): void => {
    event.preventDefault()
    steps.next()
  }
  return (
    <Dialog title={isCopy ? 'Copy this subtree' : 'Import a subtree'} onClose={onClose}>
      <form class="stack" onSubmit={submit}>
        {!isCopy && <FileField isDisabled={isBusy} onChange={(file) => void choose(file)} />}
        <Field label="New path of the subtree" hint="Its parent must exist.">
          <input
            value={typed}
            required
            readOnly={isBusy}
            spellcheck={false}
            onInput={(event) => {
              discard()
              setTyped(event.currentTarget.value)
            }}
          />
        </Field>
        {isCopy && (
          <ExportChoices
            value={choice}
            isDisabled={isBusy}
            onChange={(value) => {
              discard()
              setChoice(value)
            }}
          />
        )}
        <Steps {...{ steps, verb, onClose }} />
      </form>
    </Dialog>
  )
}

interface StepsProps {
  readonly steps: ImportSteps
  readonly verb: string
  readonly onClose: () => void
}

function Steps({ steps, verb, onClose }: StepsProps) {
  const { plan, isBusy, isWriting, error } = steps
  const noun = verb.toLowerCase()
  const isRunning = isBusy && isWriting
  const previewLabel = isWriting && error !== undefined ? 'Preview again' : 'Preview'
  return (
    <>
      {plan && <Report {...plan} />}
      {plan && (plan.report.different.count > 0 || plan.existing === 'overwrite') && (
        <div>
          <Segmented
            label="Nodes that differ"
            options={choices.map((it) => ({ ...it, isDisabled: isRunning }))}
            value={plan.existing}
            onChange={steps.choose}
          />
        </div>
      )}
      {isRunning && (
        <Notice>
          The {noun} cannot be cancelled now. It continues even if you close this page.
        </Notice>
      )}
      <WriteError title={`The ${isWriting ? noun : 'preview'} failed`} error={error} />
      <div class="dialog-actions">
        <Button onClick={onClose}>{isRunning ? 'Continue in the background' : 'Cancel'}</Button>
        <Button
          type="submit"
          variant="primary"
          aria-busy={isBusy}
          disabled={plan !== undefined && plan.report.refused.count > 0}
        >
          {plan ? verb : previewLabel}
        </Button>
      </div>
    </>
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

function Report({ source, existing, report }: Plan) {
  const { nodeCount, valueBytes, created, different, unchangedCount, openCount, refused } = report
  if (refused.count > 0)
    return (
      <>
        <Notice tone="danger">
          This cannot succeed. Choose another path, or sign in as another user.
        </Notice>
        <PreviewedNodes title="Nodes that cannot be written" {...refused} />
        <PreviewedNodes title="Existing nodes that differ" {...different} />
      </>
    )
  return (
    <>
      <Notice>
        This creates {formatCount(created.count)} of {formatPlural(nodeCount, 'node')}
        {existing === 'overwrite' && `, overwrites ${formatCount(different.count)}`}
        {unchangedCount > 0 && `, and finds ${formatCount(unchangedCount)} equal`}. The values have{' '}
        {formatBytes(valueBytes)} in all. Nothing is deleted.
      </Notice>
      <PreviewedNodes title="New nodes" {...created} />
      <PreviewedNodes title="Existing nodes that differ" {...different} />
      {openCount > 0 && (
        <Notice tone="warning">
          There is no ACL for {formatPlural(openCount, 'new node')}, which everyone can then read
          and change.
        </Notice>
      )}
      <Warnings texts={[...source.warnings, ...report.warnings]} />
    </>
  )
}
