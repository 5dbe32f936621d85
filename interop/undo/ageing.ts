/** Ages the history and the files of an ensemble with ordinary writes. `fillers` has one node of each group, in the order of the groups. */
import { globSync } from 'node:fs'
import { readSubtreePage } from '@quorate/client/internal'
import type { ServerProcess } from '../../harness/server-process.ts'
import { eventually } from '../../harness/wait.ts'
import type { ModeServers } from '../mode-servers.ts'

/** Returns when no replica's history has a change from before the call. */
export async function pushOutHistory(servers: ModeServers, fillers: readonly string[]): Promise<void> {
  const sinceMs = Date.now()
  const value = 'x'.repeat(500_000)
  for (const { address } of servers.group.members) {
    await using zk = servers.connect({}, address)
    for (const [group, path] of fillers.entries()) {
      const request = { path, group, sinceMs: Number.MAX_SAFE_INTEGER, before: null }
      while ((await readSubtreePage(zk, request)).beginsAtMs <= sinceMs)
        await Promise.all(Array.from({ length: 16 }, () => zk.set(path, value)))
    }
  }
}

/** Returns when each running replica has enough newer snapshots for a purge to remove every file that exists now. */
export async function takeSnapshots(servers: ModeServers, fillers: readonly string[]): Promise<void> {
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
  return globSync(`${dataDirectory}/{.,groups/*}/{version-2/{snapshot,log},store/*/checkpoint}.*`)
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
