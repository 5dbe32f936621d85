import { constants } from 'node:os'

type ErrnoName = keyof typeof constants.errno

/**
 * Keeps a command running when its output has no reader any more, as after `| head` or when the terminal has closed. Otherwise an
 * ensemble would stop with its pager, and a shell script would stop halfway.
 *
 * @param alsoFor further write errors to ignore
 */
export function ignoreClosedOutput(...alsoFor: readonly ErrnoName[]): void {
  const harmless: readonly ErrnoName[] = ['EPIPE', 'EIO', ...alsoFor]
  for (const stream of [process.stdout, process.stderr]) {
    stream.on('error', (error: NodeJS.ErrnoException) => {
      // Node has no name for some errors, such as EDQUOT.
      const matches = (name: ErrnoName): boolean =>
        error.code === name || error.errno === -constants.errno[name]
      if (!harmless.some(matches)) throw error
    })
  }
}
