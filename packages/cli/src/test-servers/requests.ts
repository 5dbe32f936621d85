/** The requests of `quorate test-servers`. Its help describes them. */
import { ServerSet } from './server-set.ts'

export class Requests {
  readonly #setByName = new Map<string, Promise<ServerSet>>()

  /** Never rejects. @returns one line */
  async replyTo(line: string): Promise<string> {
    const [tag, command, name = '', ...operands] = line.split('\t')
    try {
      return `${tag}\tok\t${(await this.#run(command, name, operands)) ?? ''}`
    } catch (error) {
      return `${tag}\terror\t${(error as Error).message.replaceAll(/\s+/g, ' ')}`
    }
  }

  async #run(
    command: string | undefined,
    name: string,
    operands: readonly string[],
  ): Promise<string | number | void> {
    const [operand = '', ...options] = operands
    switch (command) {
      case 'open':
        return (await this.#open(name, operand, options)).connectString
      case 'leader':
        return (await this.#named(name)).leader()
      case 'kill':
        return (await this.#named(name)).kill(operand)
      case 'start':
        return (await this.#named(name)).start(operand)
      case 'expire':
        return (await this.#named(name)).expire(operand)
      case 'close': {
        const servers = await this.#named(name)
        this.#setByName.delete(name)
        return servers.close()
      }
      default:
        throw new Error(
          `Unknown command "${command ?? ''}". Separate the words with tabs, and see "quorate test-servers --help".`,
        )
    }
  }

  async #open(name: string, size: string, options: readonly string[]): Promise<ServerSet> {
    if (this.#setByName.has(name))
      throw new Error(`The servers "${name}" are open already. Close them, or use another name.`)
    const opening = ServerSet.open(size, options)
    this.#setByName.set(name, opening)
    try {
      return await opening
    } catch (error) {
      this.#setByName.delete(name)
      throw error
    }
  }

  #named(name: string): Promise<ServerSet> {
    const servers = this.#setByName.get(name)
    if (servers !== undefined) return servers
    throw new Error(
      `The servers "${name}" are not open. They were closed, or have not started yet.`,
    )
  }
}
