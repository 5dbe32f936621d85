/** Directories for one test file, removed at its end. */
import { mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { after } from 'node:test'

const scratch = mkdtempSync(join(tmpdir(), 'quorate-directory-'))
after(() => rmSync(scratch, { recursive: true, force: true }))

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
