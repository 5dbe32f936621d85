/** A kazoo or Curator process behind a proxy. It reads numbered commands, and exits if one fails. */
import { join } from 'node:path'
import { ChildProgram } from '../../harness/child-program.ts'
import { TcpProxy } from '../../harness/tcp-proxy.ts'
import { clientCommand } from '../recipes/contenders.ts'

const sourceByLibrary = { kazoo: 'kazoo_application.py', curator: 'CuratorApplication.java' }

interface ApplicationOptions {
  readonly library: keyof typeof sourceByLibrary
  readonly mechanism: 'digest' | 'sasl'
  readonly user: string
  readonly root: string
}

type ApplicationCommand =
  /** Replaces its sessions, creates its root with the parents, and follows the node `settings` with a watch and a cache. */
  | readonly ['start', password: string]
  /** Takes its lock, and changes a node that has the creator's ACL. */
  | readonly ['work']
  /** Takes its lock, and keeps it. */
  | readonly ['hold']
  /** Tries to read, watch and change a node, and expects NoAuth each time. */
  | readonly ['visit', path: string]

export class Application implements AsyncDisposable {
  readonly user: string
  readonly root: string
  readonly proxy: TcpProxy
  readonly #program: ChildProgram
  #commandCount = 0

  private constructor({ user, root }: ApplicationOptions, proxy: TcpProxy, program: ChildProgram) {
    this.user = user
    this.root = root
    this.proxy = proxy
    this.#program = program
  }

  static async launch(port: number, options: ApplicationOptions): Promise<Application> {
    const { library, mechanism, user, root } = options
    const proxy = await TcpProxy.start(port)
    const source = join(import.meta.dirname, 'programs', sourceByLibrary[library])
    const command = clientCommand(source, [proxy.address, mechanism, user, root])
    return new Application(options, proxy, await ChildProgram.start(command))
  }

  async run(...command: ApplicationCommand): Promise<void> {
    this.#program.write(`${++this.#commandCount} ${command.join(' ')}\n`)
    await this.#awaitLine(`done ${this.#commandCount}`)
  }

  async awaitSettings(value: string): Promise<void> {
    for (const kind of ['watch', 'cache']) await this.#awaitLine(`${kind} ${value}`)
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#program.kill()
    this.proxy.close()
  }

  #awaitLine(line: string): Promise<unknown> {
    return this.#program.awaitOutput(new RegExp(`^${line}$`, 'm'))
  }
}
