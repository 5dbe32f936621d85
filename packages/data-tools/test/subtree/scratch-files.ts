/** Directories of files, which are removed when the process exits. */
import { mkdirSync, mkdtempSync, symlinkSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { scratchDirectory } from '../../../../harness/scratch.ts'

const scratch = scratchDirectory('directory')

export type Files = Readonly<Record<string, string | Uint8Array | { readonly link: string }>>

/** A new directory with these files. Its parent is new too, and takes the names that start with `../`. */
export function directoryWith(files: Files): string {
  const directory = join(mkdtempSync(join(scratch, 'case-')), 'config')
  mkdirSync(directory)
  for (const [name, content] of Object.entries(files)) {
    const file = join(directory, name)
    mkdirSync(dirname(file), { recursive: true })
    if (typeof content === 'object' && 'link' in content) symlinkSync(content.link, file)
    else writeFileSync(file, content)
  }
  return directory
}
