/**
 * Apache ZooKeeper's commands `snapshot` and `restore`, and the commands that merge a partitioned ensemble.
 *
 * Compatibility: both commands need an administrator. Apache ZooKeeper allows them to any client with all permissions on the root node,
 * and the default ACL grants those to all clients.
 */
import { formatZxid } from '@quorate/protocol/txn/zxid'
import type { FastifyReply, FastifyRequest } from 'fastify'
import { requireAdministrator, requireWritable } from '../access/access.ts'
import type { AdminApp, AdminContext } from '../admin-context.ts'
import { sendCommand, sendRefusal } from '../commands/command-reply.ts'
import { HttpError } from '../http-error.ts'
import { isPartitioned, stopWrites } from './partitioned-snapshot.ts'
import {
  describeSnapshot,
  openDownload,
  sendDownload,
  stalledMsMax,
  writeSnapshot,
} from './snapshot-download.ts'
import { refusal } from './snapshot-refusal.ts'
import { restoreUpload } from './upload-restore.ts'

type Command = (request: FastifyRequest, reply: FastifyReply) => Promise<unknown>

export function registerSnapshots(app: AdminApp, context: AdminContext): void {
  // The body is read as a stream, whatever its type, and only after the request has been authorised.
  app.removeAllContentTypeParsers()
  app.addContentTypeParser('*', (_request, _payload, done) => done(null))
  const commands = [
    ['snapshot', ['snap'], 'GET', snapshotCommand(context)],
    ['restore', ['rest'], 'POST', restoreCommand(context)],
    ['merge', [], 'POST', mergeCommand(context)],
    ['cancel_merge', [], 'POST', cancelMergeCommand(context)],
  ] as const
  for (const [name, aliases, method, command] of commands) {
    const handler: Command = async (request, reply) => {
      try {
        requireAdministrator(request)
        if (request.method !== method) {
          void reply.header('allow', method)
          throw refusal('WRONG_METHOD', `Use ${method} for this command.`)
        }
        request.raw.socket.setTimeout(0)
        return await command(request, reply)
      } catch (error) {
        if (!(error instanceof HttpError)) throw error
        return sendRefusal(reply, name, error)
      } finally {
        request.raw.socket.setTimeout(stalledMsMax)
      }
    }
    for (const each of [name, ...aliases])
      app.route({
        method: ['GET', 'POST'],
        url: `${context.admin.commandUrl}/${each}`,
        exposeHeadRoute: false,
        config: { access: 'public', changesNothing: true },
        handler,
      })
  }
}

function snapshotCommand(context: AdminContext): Command {
  const cooldown = new Cooldown(context.admin.rateLimiterIntervalMs)
  return async (request, reply) => {
    requireSnapshotsEnabled(context)
    const { streaming = 'true' } = request.query as { readonly streaming?: unknown }
    const isStreaming = String(streaming).toLowerCase() === 'true'
    if (isStreaming)
      return sendDownload(request, reply, await cooldown.run(() => openDownload(context)))
    describeSnapshot(reply, await cooldown.run(() => writeSnapshot(context)))
    return sendCommand(reply, 'snapshot')
  }
}

/** Stops the writes of all groups, and sends the last snapshot. No interval applies, because clients wait until it has succeeded. */
function mergeCommand(context: AdminContext): Command {
  const oneAtATime = new Cooldown(0)
  return async (request, reply) => {
    const { address } = requireWritable(request)
    requireSnapshotsEnabled(context)
    const download = await oneAtATime.run(async () => {
      await stopWrites(context, true)
      const message = `An administrator at ${address} has stopped all writes for a merge. To resume them, run "quorate partitions merge --cancel".`
      context.log.write({ level: 'warn', code: 'PARTITION_WRITES_STOPPED', message })
      return openDownload(context)
    })
    return sendDownload(request, reply, download)
  }
}

function cancelMergeCommand(context: AdminContext): Command {
  return async (request, reply) => {
    const { address } = requireWritable(request)
    await stopWrites(context, false)
    const message = `An administrator at ${address} has cancelled the merge. Writes are accepted again.`
    context.log.write({ level: 'info', code: 'PARTITION_WRITES_RESUMED', message })
    return sendCommand(reply, 'cancel_merge')
  }
}

function requireSnapshotsEnabled({ admin, config }: AdminContext): void {
  if (!admin.isSnapshotEnabled)
    throw refusal('COMMAND_DISABLED', 'Snapshots are disabled by admin.snapshot.enabled.')
  if (!config.snapshotsHaveLastZxid)
    throw refusal(
      'SNAPSHOT_NOT_WRITTEN',
      'A snapshot needs serializeLastProcessedZxid.enabled=true, so that it records its zxid.',
    )
}

/**
 * Compatibility: `/commands/restore` works only on a standalone server, where it is durable and ends all sessions. Apache ZooKeeper
 * replaces the tree in the memory of any one server, which then differs from its own log and from the other members.
 */
function restoreCommand(context: AdminContext): Command {
  const cooldown = new Cooldown(context.admin.rateLimiterIntervalMs)
  return async (request, reply) => {
    const { address } = requireWritable(request)
    if (!context.admin.isRestoreEnabled)
      throw refusal('COMMAND_DISABLED', 'Restores are disabled by admin.restore.enabled.')
    if (isPartitioned(context))
      throw refusal(
        'RESTORE_OFFLINE_ONLY',
        'A partitioned server cannot be restored while it runs, because its groups cannot be replaced in one step. Stop all servers, and use "quorate restore".',
      )
    if (context.config.ensemble !== undefined || context.server()?.restart === undefined)
      throw refusal(
        'RESTORE_OFFLINE_ONLY',
        'This server cannot be restored while it runs. Stop all members, and use "quorate restore".',
      )
    const { oldAccess } = request.query as { readonly oldAccess?: unknown }
    const usesOldAccess = String(oldAccess).toLowerCase() === 'true'
    const { zxid, warnings } = await cooldown.run(() =>
      restoreUpload(context, request.raw, { stalledMsMax, usesOldAccess }),
    )
    context.log.write({
      level: 'warn',
      code: 'SNAPSHOT_RESTORED',
      message: `An administrator at ${address} has restored a snapshot. The server continues at zxid 0x${formatZxid(zxid)}.`,
      ...(warnings.length > 0 && { fields: { access: warnings.slice(0, 50).join('; ') } }),
    })
    return sendCommand(reply, 'restore', {
      last_zxid: zxid,
      ...(warnings.length > 0 && { warnings }),
    })
  }
}

/**
 * Runs an expensive command one at a time, and at most once per interval. A failed attempt does not count.
 *
 * Compatibility: `admin.rateLimiterIntervalInMS` is in milliseconds for both commands, as documented. Apache ZooKeeper 3.9 reads it as
 * microseconds for `snapshot`.
 */
class Cooldown {
  readonly #intervalMs: number
  #allowedAtMs = -Infinity
  #isRunning = false

  constructor(intervalMs: number) {
    this.#intervalMs = intervalMs
  }

  /** @throws HttpError COMMAND_TOO_SOON */
  async run<T>(work: () => Promise<T>): Promise<T> {
    const nowMs = performance.now()
    if (this.#isRunning || nowMs < this.#allowedAtMs) {
      const retryAfterSeconds = Math.max(1, Math.ceil((this.#allowedAtMs - nowMs) / 1_000))
      const message = this.#isRunning
        ? 'The command is already running.'
        : `The command is allowed again in ${retryAfterSeconds} s.`
      throw refusal('COMMAND_TOO_SOON', message, { retryAfterSeconds })
    }
    this.#isRunning = true
    try {
      const result = await work()
      this.#allowedAtMs = nowMs + this.#intervalMs
      return result
    } finally {
      this.#isRunning = false
    }
  }
}
