/** Checks that come before a start changes its data directory, so that a start that fails does not affect the next one. */
import type { ServerConfig } from '@quorate/config/server-config'
import { hasDatabase } from '@quorate/config/storage/directories'
import type { Member } from '@quorate/consensus/quorum/member'
import { parseServerLine } from '@quorate/consensus/quorum/server-line'
import type { Disk } from '@quorate/log/disk/disk'
import { isPartitioned } from '@quorate/log/disk/partition-marker'
import { isStoredDirectory } from '@quorate/log/recovery/checkpoint-marker'
import type { Machine } from '../machine.ts'
import { ClientListener } from '../network/client-port/client-listener.ts'
import { checkPeerPort } from '../network/peer-ports/peer-port.ts'
import { checkStorage, isStoredMode } from '../storage/tree-stores.ts'

/**
 * If the start would partition the data or change its storage mode, checks that the storage is available and the ports are free.
 * @throws ServerError STORAGE_UNAVAILABLE, CLIENT_PORT_UNAVAILABLE, PEER_PORT_UNAVAILABLE
 */
export async function checkBeforeChange(config: ServerConfig, machine: Machine): Promise<void> {
  const disk = machine.openDisk({ chooseSyncMode: () => 'blocking' })
  const isChange = changesLayout(disk, config)
  if (isChange && machine.openStores === undefined) checkStorage(disk, config)
  // Apache ZooKeeper takes no lock. If it still runs on this zoo.cfg, recovery would truncate the log that it writes.
  if (isChange || (config.configFile !== undefined && hasDatabase(config.dataDir)))
    await checkClientPorts(config)
  if (isChange) await checkPeerPorts(config)
}

/**
 * Opens the election and quorum ports of a member, and closes them again.
 * @throws ServerError PEER_PORT_UNAVAILABLE
 */
export async function checkPeerPorts(config: ServerConfig): Promise<void> {
  const own = ownMemberOf(config)
  if (own === undefined) return
  const { listensOnAllIps, electionPortBindRetry: bindAttemptsMax } = config.ensemble!
  // With unlimited attempts, the server waits for its ports. With several addresses, any one is enough.
  if (bindAttemptsMax === 0 || own.quorumAddresses.length > 1) return
  const setting = config.join?.enrolment && '--advertise'
  const options = { listensOnAllIps, bindAttemptsMax, setting }
  await checkPeerPort(own.electionAddresses[0]!, { ...options, name: 'election' })
  await checkPeerPort(own.quorumAddresses[0]!, { ...options, name: 'quorum' })
}

function changesLayout(disk: Disk, config: ServerConfig): boolean {
  try {
    if (config.partitions !== undefined && !isPartitioned(disk, config.dataDir)) return true
    return isStoredMode(config) !== isStoredDirectory(disk, config.dataDir)
  } catch {
    // Recovery reports a directory that cannot be read.
    return false
  }
}

async function checkClientPorts(config: ServerConfig): Promise<void> {
  const { clientAddress: address, clientPort: port, clientTls, listenBacklog: backlog } = config
  const mainKey = clientTls?.clientPortMode === 'tls' ? 'secureClientPort' : 'clientPort'
  for (const [key, at] of [
    [mainKey, { address, port }],
    ['secureClientPort', clientTls?.securePort],
  ] as const) {
    if (at === undefined) continue
    // The port is closed before the event loop can accept a connection.
    const listener = new ClientListener({ key, backlog, accepted() {}, acceptFailed() {} })
    await listener.listen(at)
    listener.stop()
  }
}

function ownMemberOf({ ensemble, join }: ServerConfig): Member | undefined {
  if (join?.enrolment !== undefined) return parseServerLine(0, join.enrolment.line)
  return ensemble?.membershipFiles.found.memberById.get(ensemble.serverId)
}
