/** Creates a session from a client's options. */
import { juteMaxBufferDefault } from '@quorate/protocol/jute/jute-reader'
import { checkSession } from '../arguments/client-options.ts'
import { Chroot } from '../nodes/chroot.ts'
import type { ClientCodec } from '../codecs/codecs-by-path.ts'
import { chrootWarning, parseConnectString } from '../connection/connect-string.ts'
import { followMembership } from '../connection/followed-membership.ts'
import {
  type ClientOptions,
  pendingBytesMaxDefault,
  pendingMaxDefault,
  replyBytesMaxDefault,
  timeoutMsDefault,
} from '../options.ts'
import type { RenewalPolicy } from './renewal.ts'
import { SharedSession } from './shared-session.ts'
import type { World } from '../world.ts'
import { ZooKeeperError } from '../zookeeper-error.ts'

/** What a view is created from: a shared session and a chroot. */
export interface ViewOrigin {
  readonly shared: SharedSession
  readonly chroot: Chroot
}

/** Any other value from an untyped caller is treated as a connect string, and rejected as an invalid one. */
export function isViewOrigin(origin: string | ViewOrigin): origin is ViewOrigin {
  return typeof origin === 'object' && origin?.shared instanceof SharedSession
}

/**
 * @throws ZooKeeperError BadArguments for a connect string that cannot be used
 */
export function newSession(
  connectString: string,
  options: ClientOptions<ClientCodec>,
  renewal: RenewalPolicy,
  world: World,
): ViewOrigin {
  if (options.session !== undefined) checkSession(options.session)
  const { servers, srvName, chroot } = parseConnectString(connectString)
  if (srvName !== undefined && world.lookupSrv === undefined)
    throw new ZooKeeperError('BadArguments', {
      message: `Cannot use the connect string "${connectString}", because the client's World has no lookupSrv function. Add one, or list the servers.`,
    })
  const warning = chrootWarning(connectString)
  if (warning !== undefined) world.warn?.(warning)
  const session = {
    timeoutMs: options.timeout ?? timeoutMsDefault,
    name: options.name,
    srvName,
    acceptsReadOnly: options.readOnly ?? false,
    pendingMax: options.pendingMax ?? pendingMaxDefault,
    pendingBytesMax: options.pendingBytesMax ?? pendingBytesMaxDefault,
    identity: options.session,
    sasl: options.sasl,
    requestBytesMax: options.requestBytesMax ?? juteMaxBufferDefault,
    replyBytesMax: options.replyBytesMax ?? replyBytesMaxDefault,
  }
  const shared = new SharedSession(session, servers, world, renewal)
  if (options.followConfig) followMembership(shared)
  return { shared, chroot: new Chroot(chroot) }
}
