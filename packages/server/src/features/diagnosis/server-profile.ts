/** What a server says about itself on its page of the console. */
import { hostname } from 'node:os'
import type { ServerCore } from '../../core/server-core.ts'
import { monotonicMs } from '../../event-loop/timers.ts'
import type { RecentWarning } from '../../logging/recent-warnings.ts'
import { ServerLog } from '../../logging/server-log.ts'
import { buildVersion } from '../../monitoring/server-version.ts'
import type { MemoryView } from '../memory/feature.ts'

export interface ServerProfile {
  readonly version: string
  readonly hostName: string
  readonly runtime: string
  /** Since the server started. ZooKeeper's metric `uptime` differs: it starts again with each term. */
  readonly uptimeMs: number
  readonly memory: {
    readonly usedBytes: number
    readonly budgetBytes: number
    readonly state: string
  }
  readonly disk: {
    readonly state: string
    readonly directories: readonly {
      readonly key: string
      readonly path: string
      readonly usedBytes: number
      /** Null if the file system does not report it. */
      readonly freeBytes: number | null
    }[]
  }
  readonly certificates: readonly { readonly port: string; readonly expiresAtMs: number }[]
  /** Null on an embedded server, as are the warnings. */
  readonly settings:
    | readonly { readonly name: string; readonly value: string; readonly origin: string | null }[]
    | null
  readonly warnings: readonly RecentWarning[] | null
}

/** The list of all keys must fit in one answer between members. */
const valueLengthMax = 1_000

export async function profileOf(
  core: ServerCore,
  memory: MemoryView,
  startedAtMs: number,
): Promise<ServerProfile> {
  const { config, inspection, health, unlimitedLog: log } = core
  const sizes = await inspection.measureDirectories()
  const { volumes } = core.files.space
  const directories = [
    ['dataDir', config.dataDir, sizes.dataDirBytes, volumes.data],
    ['dataLogDir', config.dataLogDir, sizes.dataLogDirBytes, volumes.log],
  ] as const
  const settings = core.settings?.filter(({ isInEffect }) => isInEffect)
  return {
    version: buildVersion,
    hostName: hostname(),
    runtime: `Node.js ${process.versions.node} on ${process.platform} ${process.arch}`,
    uptimeMs: monotonicMs() - startedAtMs,
    memory: {
      usedBytes: memory.usedBytes,
      budgetBytes: memory.budgetBytes,
      state: health.memory ?? 'ok',
    },
    disk: {
      state: health.disk ?? 'ok',
      directories: directories
        .slice(0, config.dataLogDir === config.dataDir ? 1 : 2)
        .map(([key, path, usedBytes, { freeBytes }]) => ({
          key,
          path,
          usedBytes,
          freeBytes: Number.isFinite(freeBytes) ? freeBytes : null,
        })),
    },
    certificates: Object.entries(core.metrics.certificateExpiries).flatMap(([port, expiresAtMs]) =>
      expiresAtMs === undefined ? [] : [{ port, expiresAtMs }],
    ),
    settings:
      settings?.map(({ name, value, origin = null }) => ({
        name,
        value: value.slice(0, valueLengthMax),
        origin,
      })) ?? null,
    warnings: log instanceof ServerLog ? log.recentWarnings : null,
  }
}
