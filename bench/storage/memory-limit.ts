/** A memory cgroup for one server. It is a child of this process's cgroup, so the limits of that one still apply. */
import { existsSync, mkdirSync, readFileSync, rmdirSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

export class MemoryLimit {
  readonly #directory: string

  private constructor(directory: string) {
    this.#directory = directory
  }

  /** @returns undefined, after printing the reason, if this machine does not allow it */
  static create(name: string, limitMb: number): MemoryLimit | undefined {
    let limit: MemoryLimit | undefined
    try {
      const { parent, limitFile, swapFile, swapLimit } = hierarchy(limitMb * 2 ** 20)
      const directory = join(parent, `quorate-bench-${process.pid}-${name}`)
      mkdirSync(directory)
      limit = new MemoryLimit(directory)
      writeFileSync(join(directory, limitFile), String(limitMb * 2 ** 20), { flag: 'r+' })
      if (existsSync(join(directory, swapFile)))
        writeFileSync(join(directory, swapFile), String(swapLimit))
      return limit
    } catch (error) {
      limit?.remove()
      process.stderr.write(`Cannot limit the memory of ${name}: ${(error as Error).message}\n`)
      return undefined
    }
  }

  /** A command that runs its further arguments under the limit, with the same process ID. */
  get wrapper(): readonly string[] {
    return ['sh', '-c', 'echo $$ > "$0" && exec "$@"', join(this.#directory, 'cgroup.procs')]
  }

  /** Its processes must have ended. */
  remove(): void {
    rmdirSync(this.#directory)
  }
}

/** The directory of this process's memory cgroup, and the file names of cgroup version 1 or 2. */
function hierarchy(limitBytes: number) {
  const memberships = readFileSync('/proc/self/cgroup', 'utf8')
  const version1 = /^\d+:memory:(.*)$/m.exec(memberships)?.[1]
  if (version1 !== undefined) {
    const parent = join('/sys/fs/cgroup/memory', version1)
    return {
      parent,
      limitFile: 'memory.limit_in_bytes',
      swapFile: 'memory.memsw.limit_in_bytes',
      swapLimit: limitBytes,
    }
  }
  const version2 = /^0::(.*)$/m.exec(memberships)?.[1]
  if (version2 === undefined) throw new Error('this process is in no memory cgroup')
  const parent = join('/sys/fs/cgroup', version2)
  return { parent, limitFile: 'memory.max', swapFile: 'memory.swap.max', swapLimit: 0 }
}
