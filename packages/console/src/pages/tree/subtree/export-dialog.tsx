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
import { download, type ExportedFile, exportFile } from './subtree-files.ts'

export function ExportDialog({
  path,
  onClose,
}: {
  readonly path: string
  readonly onClose: () => void
}) {
  const [hasAcls, setHasAcls] = useState(true)
  const [exported, setExported] = useState<ExportedFile>()
  const reading = useWrite(() => {})
  useEffect(() => {
    setExported(undefined)
    reading.run(async () => setExported(await exportFile(path, hasAcls)))
  }, [hasAcls])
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
        <label class="row">
          <input
            type="checkbox"
            checked={hasAcls}
            disabled={reading.isBusy}
            onChange={(event) => setHasAcls(event.currentTarget.checked)}
          />
          Include the ACLs
        </label>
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
