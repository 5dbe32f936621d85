/** The baseline for copying a store to a new member: the time in which `dd` copies and fsyncs the same files. */
import { globSync, mkdirSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { runProgram } from '../../harness/run-program.ts'
import type { ServerProcess } from '../../harness/server-process.ts'
import { MemoryLimit } from './memory-limit.ts'

const script =
  'cd "$0" && for file in *; do dd if="$file" of="$1/$file" bs=1048576 conv=fsync || exit; done'

/** @param server a new member, whose only checkpoint holds the files that it received */
export async function plainCopyMs(server: ServerProcess, limitMb: number): Promise<number> {
  const [source] = globSync(join(server.dataDirectory, 'store/tree.*/checkpoint.*'))
  const target = join(server.directory, 'plain-copy')
  const limit = MemoryLimit.create('copy', limitMb)
  try {
    mkdirSync(target)
    const [command, ...args] = [...(limit?.wrapper ?? []), 'sh', '-c', script, source!, target]
    const startedAtMs = performance.now()
    const { status, errors } = await runProgram({ command, args, timeoutMs: 600_000 })
    if (status !== 0) throw new Error(`Cannot copy ${source}: ${errors}`)
    return performance.now() - startedAtMs
  } finally {
    rmSync(target, { recursive: true, force: true })
    limit?.remove()
  }
}
