/**
 * Reads small files of /proc and /sys repeatedly. The kernel generates such a file again for each read from its start, so an open file
 * takes one call on the thread pool, where `readFile` takes five.
 */
import { close, open, read } from 'node:fs'
import { promisify } from 'node:util'

const openFile = promisify(open)
const readAt = promisify(read)
const closeFile = promisify(close)

/** Calls must not overlap. */
export class KernelFiles {
  readonly #descriptorsByPath = new Map<string, number>()
  readonly #buffer = Buffer.allocUnsafeSlow(65_536)

  async read(path: string): Promise<string> {
    const descriptor = this.#descriptorsByPath.get(path) ?? (await openFile(path, 'r'))
    this.#descriptorsByPath.set(path, descriptor)
    try {
      const { bytesRead } = await readAt(descriptor, this.#buffer, 0, this.#buffer.length, 0)
      return this.#buffer.toString('utf8', 0, bytesRead)
    } catch (error) {
      // The files of a removed control group stay unreadable, even if it is created again.
      await this.close()
      throw error
    }
  }

  /** A later read opens its file again. */
  async close(): Promise<void> {
    for (const [path, descriptor] of this.#descriptorsByPath) {
      this.#descriptorsByPath.delete(path)
      await closeFile(descriptor)
    }
  }
}
