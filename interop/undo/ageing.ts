/** Ages the history and the files of an ensemble with ordinary writes. `fillers` has one node of each group, in the order of the groups. */
import { globSync } from 'node:fs'
import { readSubtreePage } from '@quorate/client/changes/undo-calls'
import type { ServerProcess } from '../../harness/server-process.ts'
import { eventually } from '../../harness/wait.ts'
import type { ModeServers } from '../mode-servers.ts'

/** Returns when no replica's history has a change from before the call. */
export async function pushOutHistory(
  servers: ModeServers,
  fillers: readonly string[],
): Promise<void> {
  const clients = servers.group.members.map(({ address }) => servers.connect({}, address))
  const zk = clients[0]!
  const value = 'x'.repeat(500_000)
  for (const [group, path] of fillers.entries()) {
    // A history that nobody reads leaves these values in the log, which then cannot be purged for two minutes.
    const signal = await zk.create(`${path}/signal`)
    await Promise.all(clients.map((it) => it.sync(signal)))
    const streams = clients.map((it) => it.changes(signal))
    await Promise.all(clients.map((it) => it.exists(signal)))
    const readers = streams.map((it) => it[Symbol.asyncIterator]())
    const read = () => Promise.all([zk.set(signal, ''), ...readers.map((it) => it.next())])
    await read()
    const sinceMs = Date.now()
    const request = { path, group, sinceMs: Number.MAX_SAFE_INTEGER, before: null }
    for (const client of clients)
      while ((await readSubtreePage(client, request)).beginsAtMs <= sinceMs)
        await Promise.all([read(), ...Array.from({ length: 8 }, () => zk.set(path, value))])
  }
  await Promise.all(clients.map((it) => it.close()))
}

/** Returns when each running replica has enough newer snapshots for a purge to remove every file that exists now. */
export async function takeSnapshots(
  servers: ModeServers,
  fillers: readonly string[],
): Promise<void> {
  await using zk = servers.connect({}, (await servers.group.awaitLeader()).address)
  for (const [group, path] of fillers.entries()) {
    const folder = group === 0 ? '' : `groups/${group}`
    const replicas = servers.group.running.map(({ dataDirectory }) => {
      const list = () => globSync(`${dataDirectory}/${folder}/version-2/snapshot.+([0-9a-f])`)
      const seen = new Set(list())
      return { list, seen, goal: seen.size + 4 }
    })
    while (replicas.some(({ seen, goal }) => seen.size < goal)) {
      await Promise.all(Array.from({ length: 1_000 }, () => zk.set(path, '')))
      for (const { list, seen } of replicas) for (const file of list()) seen.add(file)
    }
  }
}

/** The snapshots, logs and checkpoints from which the server could recover. */
export function recoveryFiles({ dataDirectory }: ServerProcess): string[] {
  const files = globSync(
    `${dataDirectory}/{.,groups/*}/{version-2/{snapshot,log},store/*/checkpoint}.*`,
  )
  // This file only marks the directory's format.
  return files.filter((it) => !it.endsWith('log.1fffffffffffff'))
}

/** Restarts each member, because a start purges, and waits until none of `files` is left. The leader is killed. */
export async function purge(servers: ModeServers, files: ReadonlySet<string>): Promise<void> {
  const { group } = servers
  for (const member of group.members) {
    await group.killAndRestart(member)
    await servers.awaitSettled()
  }
  const left = () => group.members.flatMap(recoveryFiles).filter((it) => files.has(it))
  const wait = { what: 'the purge', timeoutMs: 30_000, explain: () => left().join('\n') }
  await eventually(wait, () => Promise.resolve(left().length === 0 || undefined))
}
