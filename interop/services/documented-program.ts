/** Runs a program of the manual as a service would: in a project that has the built packages. */
import { mkdirSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { ChildProgram } from '../../harness/child-program.ts'
import { repositoryRoot } from '../../harness/repository.ts'
import { scratchDirectory } from '../../harness/scratch.ts'
import { codeBlocksOf, documentedAddress } from '../../scripts/code-blocks.ts'

/** The only block of the page that has this language and contains this text, for the given servers. */
export function documented(page: string, kind: string, marker: string, servers: string): string {
  const blocks = codeBlocksOf(page).filter((it) => it.kind === kind && it.text.includes(marker))
  if (blocks.length !== 1) throw new Error(`${page} has ${blocks.length} blocks with ${marker}`)
  return blocks[0]!.text.replaceAll(documentedAddress, servers)
}

/**
 * @param modules a `node_modules` directory with further packages
 * @returns a function that starts another copy of the program
 */
export function serviceOf(text: string, modules?: string): () => Promise<ChildProgram> {
  const directory = scratchDirectory('service')
  mkdirSync(join(directory, 'node_modules'))
  symlinkSync(repositoryRoot, join(directory, 'node_modules/quorate'))
  for (const name of modules === undefined ? [] : readdirSync(modules))
    symlinkSync(join(modules!, name), join(directory, 'node_modules', name))
  writeFileSync(join(directory, 'main.mjs'), text)
  return () => ChildProgram.start({ command: process.execPath, args: ['main.mjs'], directory })
}
