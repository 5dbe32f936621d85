/** Reads a subtree, says what the file holds, and saves it. */
import { useEffect, useState } from 'preact/hooks'
import { Button } from '../../../components/button.tsx'
import { Dialog } from '../../../components/dialog.tsx'
import { Facts } from '../../../components/facts.tsx'
import { Warnings } from '../../../components/preview.tsx'
import { Loading } from '../../../components/states.tsx'
import { useWrite, WriteError } from '../../../components/use-write.tsx'
import { UserText } from '../../../components/user-text.tsx'
import { formatBytes, formatCount } from '../../../format/format.ts'
import { nameOf } from '../paths.ts'
import { completeExport, ExportChoices } from './export-choices.tsx'
import { download, type ExportedFile, exportFile } from './subtree-files.ts'
import { useClosing } from './use-closing.ts'

export function ExportDialog({
  path,
  onClose,
}: {
  readonly path: string
  readonly onClose: () => void
}) {
  const [choice, setChoice] = useState(completeExport)
  const { signal, quietly } = useClosing()
  const [exported, setExported] = useState<ExportedFile>()
  const reading = useWrite(() => {})
  useEffect(() => {
    setExported(undefined)
    reading.run(quietly(async () => setExported(await exportFile({ path, ...choice }, signal))))
  }, [choice])
  const save = (): void => {
    download(exported!.file, `${path === '/' ? 'tree' : nameOf(path)}.json`)
    onClose()
  }
  return (
    <Dialog title="Export this subtree?" onClose={onClose}>
      <div class="stack">
        <code>
          <UserText text={path} isPath />
        </code>
        <ExportChoices value={choice} isDisabled={reading.isBusy} onChange={setChoice} />
        {reading.isBusy && <Loading label="Reading the subtree…" />}
        {exported && (
          <>
            <Facts
              items={[
                ['Nodes', formatCount(exported.nodeCount)],
                ['File size', formatBytes(exported.file.size)],
              ]}
            />
            <Warnings texts={exported.warnings} />
          </>
        )}
        <WriteError title="The export failed" error={reading.error} />
        <div class="dialog-actions">
          <Button onClick={onClose}>Cancel</Button>
          <Button variant="primary" disabled={exported === undefined} onClick={save}>
            Download
          </Button>
        </div>
      </div>
    </Dialog>
  )
}
