/** A slow disk, and distance between the servers of one cluster. */
import { slowDiskWrapper } from '../../harness/slow-disk.ts'
import { TcpProxy } from '../../harness/tcp-proxy.ts'

export interface ConditionOptions {
  /** Added to each fsync. */
  readonly fsyncMs?: number
  /** Added to each round trip between two servers. */
  readonly rttMs?: number
}

export class Conditions implements Disposable {
  readonly #options: ConditionOptions
  readonly #proxies: TcpProxy[] = []

  constructor(options: ConditionOptions) {
    this.#options = options
  }

  /** A command to put in front of a server's. A Go program does not use the C library, so strace delays its system calls. */
  async wrapper(runtime: 'libc' | 'go'): Promise<readonly string[]> {
    const { fsyncMs = 0 } = this.#options
    if (fsyncMs === 0) return []
    if (runtime === 'libc') return slowDiskWrapper({ fsyncMs })
    const delay = `--inject=fsync,fdatasync:delay_exit=${Math.round(1_000 * fsyncMs)}`
    return ['strace', '-Df', '--seccomp-bpf', '-o/dev/null', '--trace=fsync,fdatasync', delay]
  }

  /** The port at which the other servers reach this one. */
  async distantPort(port: number): Promise<number> {
    const { rttMs = 0 } = this.#options
    if (rttMs === 0) return port
    const proxy = await TcpProxy.start(port, { delayMs: rttMs / 2 })
    this.#proxies.push(proxy)
    return proxy.port
  }

  [Symbol.dispose](): void {
    for (const proxy of this.#proxies) proxy.close()
  }
}
