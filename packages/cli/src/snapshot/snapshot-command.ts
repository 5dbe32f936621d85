/** `quorate snapshot`: prints, verifies and summarises snapshot files. */
import { SupersededCheckpoint } from '@quorate/data-tools/files/checkpoint-source'
import { filesNamed } from '@quorate/data-tools/files/data-files'
import { printableText } from '@quorate/log/tools/printable-text'
import { type Command, defineCommand } from '../arguments/command.ts'
import { inspectFiles } from '../terminal/inspect-files.ts'
import type { TextOutput } from '../terminal/text-output.ts'
import { type SnapshotArguments, snapshotSyntax } from './snapshot-arguments.ts'
import { listSnapshot, listSnapshotAsJson, summariseSnapshot } from './snapshot-listing.ts'
import { verificationText, verificationToJson, verifySnapshot } from './snapshot-verification.ts'

export const run: Command = defineCommand(snapshotSyntax, (options, messages, output) => {
  const files = filesNamed(
    options.files,
    options.action === 'verify' ? 'snapshots' : 'newest snapshot',
  )
  return inspectFiles(files, messages, (file) => problemOf(file, { ...options, files }, output))
})

/** Runs the requested action on one file. @returns a description of its problem, if any */
function problemOf(
  file: string,
  options: SnapshotArguments,
  output: TextOutput,
): string | undefined {
  try {
    if (options.action === 'verify') return verify(file, options, output)
    if (!options.wantsJson && options.files.length > 1) output.line(`==> ${file} <==`)
    if (options.action === 'summarise') {
      summariseSnapshot(file, output, { range: options.summary, wantsJson: options.wantsJson })
    } else if (options.wantsJson) listSnapshotAsJson(file, output, options)
    else listSnapshot(file, output, options)
    return undefined
  } catch (error) {
    if (options.action !== 'verify' || !(error instanceof SupersededCheckpoint)) throw error
    output.notice(
      `quorate snapshot: skipped ${printableText(file)}, whose checkpoint newer ones have replaced`,
    )
    return undefined
  }
}

function verify(file: string, options: SnapshotArguments, output: TextOutput): string | undefined {
  const verification = verifySnapshot(file)
  const { wantsJson } = options
  output.line(
    wantsJson ? JSON.stringify(verificationToJson(verification)) : verificationText(verification),
  )
  return verification.digest === 'differs'
    ? `${file}: the tree's digest differs from the digest stored in the file`
    : undefined
}
