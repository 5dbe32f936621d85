/** A server of a fault run, on its own host of the network and its own disk. It reports when its process exits unexpectedly. */
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import type { ChildProgram } from '../../harness/child-program.ts'
import { fourLetterWord, pollTimeoutMs } from '../../harness/four-letter-words.ts'
import { quorate } from '../../harness/quorate-server.ts'
import { type ServerOptions, ServerProcess } from '../../harness/server-process.ts'
import type { FaultDisk } from './disk/fault-disk.ts'
import type { FaultNetwork } from './network/fault-network.ts'

export interface MemberPlan extends Required<
  Pick<ServerOptions, 'directory' | 'configuration' | 'properties'>
> {
  readonly id: number
  readonly isVoter: boolean
  readonly disk: FaultDisk
  readonly network: FaultNetwork
  /** Called when the process exits without having been stopped or killed. */
  readonly failed: (member: FaultMember) => void
}

export class FaultMember extends ServerProcess {
  readonly id: number
  readonly isVoter: boolean
  readonly disk: FaultDisk
  readonly #failed: MemberPlan['failed']
  #expectedExit: ChildProgram | undefined

  constructor({ id, isVoter, disk, network, failed, ...options }: MemberPlan) {
    const role = isVoter ? [] : ['peerType=observer']
    const configuration = [...options.configuration, ...role, ...network.serverLines(id)]
    const dataDirectory = join(disk.directory, 'data')
    const identity = { id, ...network.clientAddress(id) }
    super(quorate, identity, {
      ...options,
      configuration,
      dataDirectory,
      wrapper: network.wrapper(id),
    })
    this.id = id
    this.isVoter = isVoter
    this.disk = disk
    this.#failed = failed
  }

  override get name(): string {
    return `server ${this.id}`
  }

  override async start(): Promise<void> {
    await super.start()
    void this.#watch(this.program)
  }

  async #watch(program: ChildProgram): Promise<void> {
    await program.exited
    if (this.#expectedExit !== program) this.#failed(this)
  }

  override stop(): Promise<void> {
    if (this.isRunning) this.#expectedExit = this.program
    this.resume()
    return super.stop()
  }

  override kill(): Promise<void> {
    if (this.isRunning) this.#expectedExit = this.program
    return super.kill()
  }

  ask(word: string): Promise<string> {
    return fourLetterWord(this.port, word, { host: this.host, timeoutMs: pollTimeoutMs })
  }

  /** The output of all its processes. */
  override log(): string {
    return readFileSync(this.logFile, 'utf8')
  }
}
