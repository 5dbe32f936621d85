/** `quorate snapshot`: prints, verifies and summarises snapshot files. */
import { printableText } from '@quorate/log'
import { readCommandLine } from '../arguments/command-line.ts'
import { inspectFiles } from '../offline/tool-disk.ts'
import { SupersededCheckpoint } from './checkpoint-source.ts'
import { type SnapshotArguments, parseSnapshotArguments } from './snapshot-arguments.ts'
import { listSnapshot, listSnapshotAsJson, summariseSnapshot } from './snapshot-listing.ts'
import { verificationText, verificationToJson, verifySnapshot } from './snapshot-verification.ts'
import { StandardOutput, type TextOutput } from '../terminal/text-output.ts'

const usage = `usage: quorate snapshot FILE... [options]

Prints the nodes and sessions of snapshot files (plain, gz or snappy), like ZooKeeper's
SnapshotFormatter, and checks their checksums. Problems are reported on standard error.

options
  --json              print one JSON object per line: nodes, sessions, then the file
  --data              include the data of each node, in base64
  --verify            check each file's tree, compare the tree's digest with the one
                      in the file, and print one line per file
  --summary [PATH]    print the node count and data size of PATH and of the subtrees
                      under it                                         default /
  --depth N           levels under PATH to print; 0 for all            default 1
  --help              show this help

cversion is printed as stored on disk: the number of children ever created. With
quorate.storage=rocksdb, a snapshot.ZXID file marks a checkpoint, which is read instead.
--verify skips the markers of checkpoints that newer ones have replaced.
Exit codes: 0 all files are intact, 1 a file is damaged or unreadable, 2 invalid arguments.
`

/** @returns the exit code */
export async function run(
  args: readonly string[],
  output: TextOutput = new StandardOutput(),
): Promise<number> {
  const options = readCommandLine(
    { name: 'snapshot', usage, parse: parseSnapshotArguments },
    args,
    output,
  )
  if (typeof options === 'number') return options
  return await inspectFiles('snapshot', options.files, output, (file) =>
    problemOf(file, options, output),
  )
}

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
