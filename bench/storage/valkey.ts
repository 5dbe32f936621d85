/** A Valkey server that makes each write durable before it replies, and its own load generator. */
import { join } from 'node:path'
import { ChildProgram } from '../../harness/child-program.ts'
import { freePort } from '../../harness/ports.ts'
import { runProgram } from '../../harness/run-program.ts'
import { toArguments } from '../runner/options.ts'
import { scratchDirectory } from '../runner/scratch.ts'
import type { Plan } from './plan.ts'

export interface WriteLoad {
  readonly conns: number
  readonly pipeline: number
  readonly size: number
  readonly keys: number
}

export interface Valkey {
  readonly version: string
  /** @returns writes per second */
  write(load: WriteLoad, count: number): Promise<number>
}

/** Calls `use` with a running server, and removes its process and files afterwards. */
export async function withValkey(
  plan: Plan,
  use: (valkey: Valkey) => Promise<void>,
): Promise<void> {
  using directory = scratchDirectory(plan)
  const port = await freePort()
  const durability = { dir: directory.path, save: '', appendonly: 'yes', appendfsync: 'always' }
  await using server = await ChildProgram.start({
    command: join(plan.valkey, 'valkey-server'),
    args: toArguments({ bind: '127.0.0.1', port, ...durability }),
  })
  await server.awaitOutput(/Ready to accept connections/)
  await use({
    version: /version=([\d.]+)/.exec(server.output)?.[1] ?? 'unknown',
    async write({ conns, pipeline, size, keys }, count) {
      const load = `-t set -c ${conns} -P ${pipeline} -d ${size} -r ${keys} -n ${count}`
      const { status, output, errors } = await runProgram({
        command: join(plan.valkey, 'valkey-benchmark'),
        args: `-h 127.0.0.1 -p ${port} ${load} --csv`.split(' '),
        timeoutMs: 600_000,
      })
      const rate = /^"SET","([\d.]+)"/m.exec(output)?.[1]
      if (status === 0 && rate !== undefined) return Number(rate)
      throw new Error(`valkey-benchmark failed: ${output}${errors}`)
    },
  })
}
