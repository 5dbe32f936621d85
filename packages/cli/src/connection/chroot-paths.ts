/** The chroot of `--server`, for commands whose paths do not pass through a client. */
import { parseConnectString } from '@quorate/client/connection/connect-string'
import type { Messages } from '../terminal/messages.ts'
import type { AdminServer } from './admin-request.ts'
import { invalidOptions } from './connection-error.ts'

export class ChrootPaths {
  /** Empty if there is none. */
  readonly chroot: string

  /** @throws ConnectionOptionError if the chroot is invalid */
  constructor({ connectString }: AdminServer) {
    try {
      this.chroot = connectString === undefined ? '' : parseConnectString(connectString).chroot
    } catch (error) {
      throw invalidOptions((error as Error).message)
    }
  }

  /** A relative path stays as it is, for the server to refuse. */
  toServer(path: string): string {
    if (path === '/') return this.chroot || path
    return path.startsWith('/') ? this.chroot + path : path
  }

  toClient(path: string): string {
    return path.slice(this.chroot.length) || '/'
  }
}

/** For a command that covers the whole ensemble. */
export function warnOfIgnoredChroot(connectString: string | undefined, { warn }: Messages): void {
  const [chroot] = /\/[^,]+/.exec(connectString?.replace('://', '') ?? '') ?? []
  if (chroot !== undefined)
    warn(
      `This command covers the whole ensemble, so its paths are not relative to the chroot ${chroot}.`,
    )
}
