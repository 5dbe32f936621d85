/** The node that a client sees as its root: translates between the client's paths and the server's. */
import { pathProblem } from '@quorate/protocol/client/path'
import type { NodePath } from '../calls/operations.ts'
import { ZooKeeperError } from '../zookeeper-error.ts'

export class Chroot {
  readonly #prefix: string

  /** @param prefix a valid path other than '/', or '' for none */
  constructor(prefix: string) {
    this.#prefix = prefix
  }

  /**
   * @param isPrefix the server appends a number, so the last component may be empty
   * @throws ZooKeeperError BadArguments for an invalid path
   */
  resolve(path: string, isPrefix = false): NodePath {
    const problem =
      typeof path === 'string' ? pathProblem(isPrefix ? `${path}1` : path) : 'it is not a string'
    if (problem !== undefined) {
      const message = `Invalid path "${path}": ${problem}. Use the form /parent/node.`
      throw new ZooKeeperError('BadArguments', { path, message })
    }
    // Keep the trailing slash. Otherwise the number would be appended to the chroot's own name, creating a node outside it.
    const server = isPrefix && path === '/' ? `${this.#prefix}/` : this.toServer(path)
    return { server, client: path }
  }

  /** @throws ZooKeeperError BadArguments for an invalid path */
  below(path: string): Chroot {
    const { server } = this.resolve(path)
    return new Chroot(server === '/' ? '' : server)
  }

  toServer(path: string): string {
    if (this.#prefix === '') return path
    return path === '/' ? this.#prefix : this.#prefix + path
  }

  /** Whether the server's path is that of the chroot itself or of a node below it. */
  contains(serverPath: string): boolean {
    return serverPath === this.#prefix || serverPath.startsWith(`${this.#prefix}/`)
  }

  /** Paths outside the chroot, which occur only for system nodes, are returned unchanged. */
  toClient(path: string): string {
    if (this.#prefix === '') return path
    if (path === this.#prefix) return '/'
    return this.contains(path) ? path.slice(this.#prefix.length) : path
  }
}
