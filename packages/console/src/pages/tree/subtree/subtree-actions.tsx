/** The buttons that export, import and copy a subtree. */
import { useState } from 'preact/hooks'
import { isReadOnly } from '../../../api/identity.ts'
import { Button } from '../../../components/button.tsx'
import { ExportDialog } from './export-dialog.tsx'
import { ImportDialog } from './import-dialog.tsx'

export interface SubtreeActionsProps {
  readonly path: string
  readonly onImported: (root: string) => void
}

export function SubtreeActions({ path, onImported }: SubtreeActionsProps) {
  const [open, setOpen] = useState<'export' | 'import' | 'copy'>()
  const onClose = (): void => setOpen(undefined)
  return (
    <>
      <Button onClick={() => setOpen('export')}>Export</Button>
      {!isReadOnly.value && <Button onClick={() => setOpen('import')}>Import</Button>}
      {!isReadOnly.value && <Button onClick={() => setOpen('copy')}>Copy</Button>}
      {open === 'export' && <ExportDialog {...{ path, onClose }} />}
      {(open === 'import' || open === 'copy') && (
        <ImportDialog isCopy={open === 'copy'} {...{ path, onImported, onClose }} />
      )}
    </>
  )
}
