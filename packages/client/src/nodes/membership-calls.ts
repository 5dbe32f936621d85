/** The calls that read and change the ensemble's membership. Its node lies outside of any chroot. */
import type { Stat } from '@quorate/protocol/client/stat'
import { utf8Decode } from '@quorate/protocol/platform/utf8'
import { type Operation, withResult } from '../calls/call.ts'
import type { Caller } from '../calls/caller.ts'
import { type EnsembleConfig, parseEnsembleConfig } from '../connection/ensemble-config.ts'
import * as operations from '../calls/operations.ts'
import type { NodePath } from '../calls/operations.ts'
import type { ReconfigOptions, WatchOptions } from '../options.ts'
import { isWatched, type WatchCalls } from '../watches/watch-calls.ts'

/** The ensemble's membership, with the text and Stat of `/zookeeper/config`. */
export interface Membership extends EnsembleConfig {
  /** The node's text: one `server.N=…` line per member, and a `version=` line with a hexadecimal value. */
  readonly config: string
  readonly stat: Stat
}

export const configPath: NodePath = { server: '/zookeeper/config', client: '/zookeeper/config' }

export function readMembership(
  caller: Caller,
  watches: WatchCalls,
  options: WatchOptions,
): Promise<Membership> {
  return caller.call(options, () => {
    const hooks = watches.ofRead('data', configPath, options)
    return membershipOf(operations.getData(configPath, isWatched(options), hooks))
  })
}

export function reconfigure(caller: Caller, options: ReconfigOptions): Promise<Membership> {
  return caller.call(options, () =>
    membershipOf(
      operations.reconfig(configPath, {
        joiningServers: options.joining ?? null,
        leavingServers: options.leaving ?? null,
        newMembers: options.members ?? null,
        curConfigId: options.version ?? -1,
      }),
    ),
  )
}

export function membershipOf(
  operation: ReturnType<typeof operations.getData>,
): Operation<Membership> {
  return withResult(operation, ({ data, stat }) => {
    const config = data === null ? '' : utf8Decode(data)
    return { ...parseEnsembleConfig(config), config, stat }
  })
}
