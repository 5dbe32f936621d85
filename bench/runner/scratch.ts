/** Temporary directories of a benchmark. */
import { mkdtempSync, rmSync } from 'node:fs'
import { join } from 'node:path'

export interface ScratchDirectory extends Disposable {
  readonly path: string
}

/** A new directory under `scratch`. It is removed when it is disposed, or at the latest when the process exits. */
export function scratchDirectory({ scratch }: { readonly scratch: string }): ScratchDirectory {
  const path = mkdtempSync(join(scratch, 'quorate-bench-'))
  const remove = (): void => {
    process.off('exit', remove)
    // After an interrupt, a server may still be creating files here.
    rmSync(path, { recursive: true, force: true, maxRetries: 5 })
  }
  process.on('exit', remove)
  return { path, [Symbol.dispose]: remove }
}
